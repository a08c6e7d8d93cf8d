// The screens that the first load does without: later.js.
export { Activity } from './screens/activity.tsx';
export { Calls } from './screens/call.tsx';
export { Check } from './screens/check.tsx';
export { Computers } from './screens/computers.tsx';
export { Conversation } from './screens/conversation.tsx';
export { Deleted, DeletedFolder } from './screens/deleted.tsx';
export { Files } from './screens/files.tsx';
export { Findings } from './screens/findings.tsx';
export { Ledger } from './screens/ledger.tsx';
export { Messages } from './screens/messages.tsx';
export { Past } from './screens/past.tsx';
export { Search } from './screens/search.tsx';
export { Settings } from './screens/settings.tsx';
export { Sites } from './screens/sites.tsx';
export { StakeNotices } from './screens/stake-notices.tsx';
export { OneToken } from './screens/token.tsx';
export { Versions } from './screens/versions.tsx';
export { Wallet } from './screens/wallet.tsx';
