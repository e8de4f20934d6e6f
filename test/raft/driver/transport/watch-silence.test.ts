import { expect, test, vi } from 'vitest';
import { watchSilence } from '../../../../src/raft/driver/transport/watch-silence.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';

test("a connection lasts while the peer's pings arrive, and ends seven seconds after the last", () => {
  const clock = new SteppedClock();
  const connection = { bytesRead: 1 };
  const onSilent = vi.fn<() => void>();
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 250) clock.advance(250);
  };
  watchSilence(connection, clock, onSilent);
  for (let ping = 0; ping < 20; ping++) {
    pass(5_000);
    connection.bytesRead += 17;
  }
  // This process stalls.
  clock.advance(60_000);
  expect(onSilent).not.toHaveBeenCalled();
  pass(7_000);
  expect(onSilent).toHaveBeenCalledOnce();
});
