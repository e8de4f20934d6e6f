import { expect, test } from 'vitest';
import { RecentRevisions } from '../../../../src/server/cluster/scrub/recent-revisions.ts';
import { ScrubSchedule } from '../../../../src/server/cluster/scrub/scrub-schedule.ts';
import { ManualClock } from '../../../harness/manual-clock.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const HOUR_MS = 3_600_000;

test('hourly restarts and a clock that goes back do not delay a scrub', async () => {
  const folder = temporaryFolder();
  for (let hour = 1; hour <= 12; hour++) {
    const clock = new ManualClock();
    clock.wallMs = () => (100 - hour) * HOUR_MS;
    const schedule = await ScrubSchedule.open(folder, clock);
    clock.nowMs += HOUR_MS;
    expect(schedule.ageMs).toBe(hour * HOUR_MS);
    await schedule.save();
  }
});

test('the time in which a node was off counts towards its next scrub', async () => {
  const folder = temporaryFolder();
  const clock = new ManualClock();
  await (await ScrubSchedule.open(folder, clock)).save();
  clock.nowMs += 48 * HOUR_MS;
  const schedule = await ScrubSchedule.open(folder, clock);
  expect(schedule.ageMs).toBe(48 * HOUR_MS);
  schedule.scrubbed(HOUR_MS);
  expect(schedule.ageMs).toBe(HOUR_MS);
});

test('responses expire after five minutes, also without further writes', () => {
  const clock = new ManualClock();
  const recent = new RecentRevisions(clock);
  const expired = [7, 9, 9, 9, 9, 9, 9].map((revision, minute) => {
    clock.nowMs = minute * 60_000;
    return recent.note(revision);
  });
  expect(expired).toEqual([0, 0, 0, 0, 0, 7, 9]);
});
