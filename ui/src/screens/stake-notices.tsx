// What needs attention when computers vote by stake, for the screens that people see first.
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { RequestLine, RequestList, StakeReply } from '../api-types.ts';
import { ask } from '../api.ts';
import { now, useData } from '../live.ts';
import { Mark } from '../parts.tsx';
import { link } from '../route.ts';
import { words } from '../texts/stake.ts';
import { linkTo, titleOf } from './requests.tsx';
import { StandsStill } from './stake.tsx';

export const StakeNotices = ({ addsFolder }: { addsFolder: boolean }): JSX.Element => {
  const { data: stake, reload } = useData(() => ask<StakeReply>('/v1/stake'), [], false);
  const { data } = useData(() => ask<RequestList>('/v1/requests'), []);
  // No event says that a computer was switched off. The clock moves with each event, and every ten seconds.
  useEffect(() => {
    if (stake) reload();
  }, [now.value]);
  const own = stake?.nodes.find((node) => node.own)?.name ?? '';
  return (
    <>
      {stake && (!stake.has_quorum || stake.abstains) && <Halted stake={stake} />}
      {data?.requests
        .filter((request) => !request.own && request.waiting.includes(own))
        .map((request) => (
          <Waiting key={request.id} request={request} />
        ))}
      {addsFolder && stake?.is_staked && <SeenByAll />}
    </>
  );
};

const Halted = ({ stake }: { stake: StakeReply }): JSX.Element => (
  <div class="banner">
    <p>{stake.has_quorum ? <Mark state="warn">{words.abstaining.title}</Mark> : <StandsStill stake={stake} />}</p>
    <p>
      {!stake.has_quorum && words.stake.keptHere} <a href={link('computers')}>{words.stake.show}</a>
    </p>
  </div>
);

const Waiting = ({ request }: { request: RequestLine }): JSX.Element => (
  <div class="banner">
    <p>
      <Mark state="warn">{words.requests.waitsForYou}</Mark>
    </p>
    <p>
      <a href={linkTo(request.short_id)}>
        {titleOf(request)} ({request.short_id})
      </a>
    </p>
  </div>
);

const SeenByAll = (): JSX.Element => (
  <div class="banner">
    <p>
      <Mark state="warn">{words.newFolder.isSeen}</Mark>
    </p>
    <p>{words.newFolder.encrypt}</p>
  </div>
);
