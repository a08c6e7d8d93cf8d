// Forms that are read only when they are sent, and the button that chooses files.
import type { ComponentChildren, JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { now } from './live.ts';
import { Dialog, Trouble, useWork } from './parts.tsx';
import { t } from './texts.ts';
import { Icon, type IconName } from './icons.tsx';

/** The text of the field with this name; empty if there is none. */
export type Fields = (name: string) => string;

type AskProps = {
  title: string;
  /** What the button says. */
  action: string;
  isFinal?: boolean;
  send: (field: Fields) => Promise<unknown>;
  close: () => void;
  children: ComponentChildren;
};

/** A dialog that closes when its work is done. After a failure it stays, with what was typed. */
export const Ask = ({ title, action, isFinal, send, close, children }: AskProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const submit = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    run(() => send((name) => String(form.get(name) ?? '')).then(close));
  };
  return (
    <Dialog title={title} close={close}>
      <form onSubmit={submit} autocomplete="off">
        {children}
        <Trouble failure={failure} isOpen />
        <div class="row">
          <button type="submit" class={isFinal ? 'danger' : 'main'} disabled={busy}>
            {action}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};

/** A phone shows only the icon. */
const Caption = ({ icon, text }: { icon: IconName | undefined; text: string }): JSX.Element => (
  <>
    {icon && <Icon name={icon} />}
    {icon ? <span class="caption">{text}</span> : text}
  </>
);

type AskButtonProps = Omit<AskProps, 'close'> & { icon?: IconName; label?: string; disabled?: boolean };

/** A button that opens such a dialog. Without a label, it says the title. */
export const AskButton = ({ icon, label, disabled, ...dialog }: AskButtonProps): JSX.Element => {
  const [asks, setAsks] = useState(false);
  return (
    <>
      <button type="button" disabled={disabled} onClick={() => setAsks(true)}>
        <Caption icon={icon} text={label ?? dialog.title} />
      </button>
      {asks && <Ask {...dialog} close={() => setAsks(false)} />}
    </>
  );
};

export const Tick = ({ label, is, set }: { label: string; is: boolean; set: (is: boolean) => void }): JSX.Element => (
  <label class="tick">
    <input type="checkbox" checked={is} onChange={(event) => set(event.currentTarget.checked)} />
    {label}
  </label>
);

/** As in gitignore, an empty line or a comment is no pattern. */
export const patternsIn = (text: string): string[] => text.match(/^[^#\s].*/gm) ?? [];

export const PatternField = ({ set }: { set?: (text: string) => void }): JSX.Element => (
  <label>
    {t.patterns}
    <textarea
      name="patterns"
      placeholder={'node_modules\n*.iso'}
      onInput={(event) => set?.(event.currentTarget.value)}
    />
  </label>
);

/** A day that is not over yet. Its field is called `until`. */
export const Until = ({ label, required }: { label: string; required: boolean }): JSX.Element => (
  // Swedish dates have the form that the field wants.
  <label>
    {label}
    <input
      type="date"
      name="until"
      min={new Date(now.value).toLocaleDateString('sv')}
      max="9998-12-31"
      required={required}
    />
  </label>
);

/** The end of that day where the reader lives. */
export const untilOf = (field: Fields): string | null =>
  field('until') ? new Date(`${field('until')}T23:59:59`).toISOString() : null;

type ChooseProps = {
  icon?: IconName;
  label: string;
  isMain?: boolean;
  isFolder?: boolean;
  multiple?: boolean;
  take: (files: [File, ...File[]]) => void;
};

/** A button that opens the browser's own dialog for files. */
export const Choose = ({ icon, label, isMain, isFolder, multiple, take }: ChooseProps): JSX.Element => {
  const input = useRef<HTMLInputElement>(null);
  const change = (field: HTMLInputElement): void => {
    const [first, ...others] = field.files ?? [];
    // The same file can then be chosen again.
    field.value = '';
    if (first) take([first, ...others]);
  };
  return (
    <>
      <button type="button" class={isMain ? 'main' : ''} onClick={() => input.current?.click()}>
        <Caption icon={icon} text={label} />
      </button>
      <input
        ref={input}
        type="file"
        hidden
        aria-label={label}
        {...{ multiple, webkitdirectory: isFolder }}
        onChange={(event) => change(event.currentTarget)}
      />
    </>
  );
};
