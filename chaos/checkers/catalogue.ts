import { filesDelivered } from './agent-files.ts';
import { auditComplete } from './audit-complete.ts';
import { backupsGoOn } from './backups-go-on.ts';
import { reportedRevocations, serialsUnique } from './certificates.ts';
import type { Checker } from './checker.ts';
import { loginsCounted, openedOnce } from './counted-uses.ts';
import { chainFollowed, loginsMatchLeases, neverRefused } from './database-logins.ts';
import { exactlyOnce } from './exactly-once.ts';
import { linearizable } from './linearizable.ts';
import { listAppend } from './list-append.ts';
import { messagesOpen } from './messages-open.ts';
import { outlastsClock } from './outlasts-clock.ts';
import { pluginsSound } from './plugins.ts';
import { restoredElsewhere } from './restored-elsewhere.ts';
import { sameState } from './same-state.ts';
import { sealSound } from './seal-sound.ts';
import { sessionGuarantees } from './session-guarantees.ts';
import { setElements } from './set-elements.ts';
import { tokenLifetimes } from './token-lifetimes.ts';
import { watchComplete } from './watch-complete.ts';
import { withinLimits } from './within-limits.ts';

/** All checkers. `docs/contributing/chaos-development.md` says how to add one. */
export const checkers: readonly Checker[] = [
  linearizable,
  setElements,
  listAppend,
  sessionGuarantees,
  withinLimits,
  watchComplete,
  tokenLifetimes,
  exactlyOnce,
  loginsCounted,
  openedOnce,
  messagesOpen,
  serialsUnique,
  reportedRevocations,
  neverRefused,
  chainFollowed,
  loginsMatchLeases,
  pluginsSound,
  filesDelivered,
  auditComplete,
  sameState,
  sealSound,
  restoredElsewhere,
  backupsGoOn,
  outlastsClock,
];

const byName = new Map(checkers.map((checker) => [checker.name, checker]));

/** @throws Error for an unknown name, which the scenario reader should have rejected. */
export function checkerNamed(name: string): Checker {
  const checker = byName.get(name);
  if (checker === undefined) throw new Error(`No checker is called ${name}`);
  return checker;
}
