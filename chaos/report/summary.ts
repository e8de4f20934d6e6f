import type { DayRecord, DayResult, ExerciseResult } from '../day/day-record.ts';
import { busyMachine } from '../runner/busy-machine.ts';
import { harmOf } from '../runner/finding-words.ts';
import { formatDuration } from '../scenario/units.ts';
import { formatCount, plural } from './format.ts';

/** The checks that would notice a lost write. */
const LOSS_CHECKS = ['linearizable', 'set-elements', 'list-append'];

export interface SummaryPart {
  readonly heading: string;
  readonly sentences: readonly string[];
}

/** Describes a run in plain sentences, for readers who don't operate the vault. The page and the terminal show them. */
export function summaryOf(record: DayRecord): readonly SummaryPart[] {
  const { day, earlierDay } = record;
  const parts = {
    'What was done': day && whatWasDone(record, day),
    'What clients noticed': whatClientsNoticed(record),
    'Whether anything was lost': whatWasLost(record),
    'Which alerts fired': day && alertSentences(day),
    'What changed': day && whatChanged(day, earlierDay, busyMachine(record) !== undefined),
  };
  return Object.entries(parts).flatMap(([heading, sentences]) =>
    sentences === undefined ? [] : { heading, sentences },
  );
}

export function playedShare({ exercises }: DayResult): string {
  const played = exercises.filter(({ outcome }) => outcome === 'played').length;
  return `${played} of ${exercises.length} exercises played`;
}

const OUTCOMES = { played: 'played', skipped: 'not played', unproven: 'not proven' } as const;

function whatWasDone({ target, cluster }: DayRecord, day: DayResult): readonly string[] {
  const servers = plural(day.members, 'server');
  const seal = cluster.seal === 'pkcs11' ? 'a software HSM' : 'a key file instead of an HSM';
  return [
    target === undefined
      ? `This was a rehearsal with ${servers} and ${seal}, all on one machine. It did not test your installation.`
      : `The day was held on the running cluster "${target.name}", which has ${servers}.`,
    ...day.exercises.map(({ title, outcome, text }) =>
      outcome === 'played' ? `${title}: ${text}.` : `${title} was ${OUTCOMES[outcome]}: ${text}.`,
    ),
  ];
}

function whatClientsNoticed({ workloads, samples, day, aborted }: DayRecord): readonly string[] {
  const failed = workloads.reduce((sum, one) => sum + one.maybe + one.no, 0);
  const all = workloads.reduce((sum, one) => sum + one.ok, failed);
  const slowestMs = samples.reduce(
    (most, { writes, reads }) => Math.max(most, writes.latency?.max ?? 0, reads.latency?.max ?? 0),
    0,
  );
  const worst = day?.exercises.find(({ clients }) => clients?.slowestMs === slowestMs);
  const during = worst === undefined ? '' : `, during "${worst.title}"`;
  return [
    `Test clients made ${plural(all, 'request')}, of which ${failed === 0 ? 'none' : formatCount(failed)} failed.`,
    ...(slowestMs > 0
      ? [`The slowest successful one took ${formatDuration(slowestMs)}${during}.`]
      : []),
    ...(aborted === undefined
      ? []
      : [`The faults were ended early at the limit "${aborted.text}".`]),
  ];
}

function whatWasLost({ checks, ending }: DayRecord): readonly string[] {
  const sentences = checks
    .filter(({ kind }) => kind === 'violation')
    .map((check) => `The checks found that ${harmOf(check)}.`);
  const isProven =
    checks.some(({ name, kind }) => LOSS_CHECKS.includes(name) && kind === 'ok') &&
    checks.every(({ kind }) => kind !== 'undecided');
  if (sentences.length === 0)
    sentences.push(
      isProven
        ? 'Nothing was lost: all that the test clients read agrees with the changes that were confirmed to them.'
        : 'This run does not show whether anything was lost, because the checks for that were not completed.',
    );
  if (ending === undefined) return sentences;
  return [
    ...sentences,
    ending.seen
      ? 'At the end, every server was back, unlocked and up to date.'
      : `The cluster needs attention, because not every server was back at the end: ${ending.what}.`,
  ];
}

function alertSentences({ hasAlerts, exercises }: DayResult): readonly string[] {
  if (!hasAlerts) return ['Alerts were not checked.'];
  const sentences = exercises.flatMap(({ title, alerts }) =>
    alerts.map(({ name, text }) => `${title}: ${name} ${text}.`),
  );
  return sentences.length > 0 ? sentences : ['No exercise that was played should or did fire one.'];
}

function whatChanged(
  day: DayResult,
  earlier: DayResult | undefined,
  isBusy: boolean,
): readonly string[] {
  if (earlier === undefined) return ['There is no earlier report to compare with.'];
  const withTimes = !isBusy && earlier.wasBusy !== true;
  const changes = day.exercises.flatMap((now) => {
    const before = earlier.exercises.find(({ title }) => title === now.title);
    if (before === undefined) return [];
    const withAlerts = day.hasAlerts && earlier.hasAlerts;
    return exerciseChanges(now, before, { withAlerts, withTimes }).map(
      (change) => `${now.title}: ${change}.`,
    );
  });
  const when = earlier.startedAt.slice(0, 16).replace('T', ' ');
  const where = day.cluster === earlier.cluster ? '' : ' on another cluster';
  const differs = (what: string, before: string | number, now: string | number) =>
    before === now ? [] : [`${what} changed from ${before} to ${now}.`];
  return [
    `The earlier day was on ${when} UTC${where}, and its verdict was "${earlier.verdict}".`,
    ...differs('The software', earlier.builds || 'unknown', day.builds || 'unknown'),
    ...differs('The number of servers', earlier.members, day.members),
    ...(withTimes
      ? []
      : ['Times are not compared, because a machine was too busy to measure them.']),
    ...(changes.length > 0
      ? changes
      : [`${withTimes ? 'No' : 'Otherwise, no'} exercise went noticeably better or worse.`]),
  ];
}

function exerciseChanges(
  now: ExerciseResult,
  before: ExerciseResult,
  { withAlerts, withTimes }: Readonly<Record<'withAlerts' | 'withTimes', boolean>>,
) {
  const compare: typeof timeChange = withTimes ? timeChange : () => [];
  if (now.outcome !== before.outcome)
    return [`it was ${OUTCOMES[now.outcome]} this time, and ${OUTCOMES[before.outcome]} before`];
  if (now.outcome !== 'played' || !now.clients || !before.clients) return [];
  if (now.variant !== before.variant) return ['it used another fault, so it is not compared'];
  const changes = compare('the longest wait', before.clients.slowestMs, now.clients.slowestMs);
  if (now.clients.failed !== before.clients.failed)
    changes.push(`failed requests went from ${before.clients.failed} to ${now.clients.failed}`);
  if (!withAlerts) return changes;
  for (const name of new Set([...now.alerts, ...before.alerts].map((alert) => alert.name))) {
    const alert = now.alerts.find((one) => one.name === name);
    const earlier = before.alerts.find((one) => one.name === name);
    const nowMs = alert?.afterMs;
    const beforeMs = earlier?.afterMs;
    if (nowMs !== undefined && beforeMs !== undefined)
      changes.push(...compare(`the time until ${name} fired`, beforeMs, nowMs));
    else if (nowMs !== beforeMs)
      changes.push(
        `${name} fired ${nowMs === undefined ? 'before, but not this time' : 'this time, but not before'}`,
      );
    else if (alert && earlier && alert.outcome !== earlier.outcome)
      changes.push(`${name} ${alert.text}. Before, it ${earlier.text}`);
  }
  return changes;
}

/** Elections take a random time, so a difference counts from half as much again, and from one second. */
function timeChange(what: string, beforeMs: number, nowMs: number): string[] {
  if (Math.abs(nowMs - beforeMs) < Math.max(1_000, Math.min(nowMs, beforeMs) / 2)) return [];
  const verb = nowMs > beforeMs ? 'rose' : 'fell';
  return [`${what} ${verb} from ${formatDuration(beforeMs)} to ${formatDuration(nowMs)}`];
}
