// Under stake, the computers that may have the files of a folder.
import type { JSX } from 'preact';
import type { BucketCopies, CopyLine, NodeLine, Readers as Reply } from '../api-types.ts';
import { ask } from '../api.ts';
import { AskButton, type Fields } from '../form.tsx';
import { useData, useProgress } from '../live.ts';
import { Mark, Trouble } from '../parts.tsx';
import { words } from '../texts/stake.ts';

type Props = {
  bucket: BucketCopies;
  nodes: NodeLine[];
  show: (copy: CopyLine) => JSX.Element;
  done: () => void;
};

/** Each reader with the state of its copy. The home of the folder can change the list. */
export const Readers = ({ bucket, nodes, show, done }: Props): JSX.Element => {
  const path = `/v1/buckets/${bucket.bucket}/readers`;
  const holders = bucket.copies.map((copy) => copy.node);
  // Each folder takes a request, so this does not follow every event.
  const { data, failure, reload } = useData(() => ask<Reply>(path), [path, bucket.home, holders], false);
  // No event says that a reader has begun to copy.
  useProgress(!!data?.readers.some((name) => !holders.includes(name)), done);
  const save = async (readers: string[]): Promise<void> => {
    await ask(path, { method: 'PUT', json: { readers } });
    reload();
    done();
  };
  const isHome = nodes.some((node) => node.own && node.name === bucket.home);
  return (
    <>
      <Trouble failure={failure} again={reload} />
      {data?.readers.length === 0 && <div>{words.readers.none}</div>}
      {data?.readers.map((name) => {
        const copy = bucket.copies.find(({ node }) => node === name);
        return <div key={name}>{copy ? show(copy) : <Mark state="none">{words.readers.noCopy(name)}</Mark>}</div>;
      })}
      {data && isHome && <Choose now={data} others={nodes.filter((node) => !node.own)} save={save} />}
    </>
  );
};

type ChooseProps = { now: Reply; others: NodeLine[]; save: (readers: string[]) => Promise<void> };

const Choose = ({ now, others, save }: ChooseProps): JSX.Element => {
  const send = (field: Fields): Promise<void> =>
    save(others.filter((node) => field(`reader-${node.number}`)).map((node) => node.name));
  return (
    <AskButton
      label={words.readers.choose}
      title={words.readers.title(now.bucket)}
      action={words.readers.save}
      send={send}
    >
      <fieldset>
        <legend>{words.readers.text}</legend>
        {others.map((node) => (
          <label key={node.number} class="tick">
            <input type="checkbox" name={`reader-${node.number}`} defaultChecked={now.readers.includes(node.name)} />
            {node.name}
          </label>
        ))}
      </fieldset>
      <p>{words.readers.keeps}</p>
    </AskButton>
  );
};
