import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import { clocksDrift, clocksMoved } from '../evidence/clocks.ts';
import { duration } from '../scenario/units.ts';
import { control, defineFault, type Injection } from './fault.ts';

const clocks = { danger: 'disruptive', targets: 'nodes', lasting: true } as const;
const needs = () => ['clock.offset'] as const;
const movedBy = clocksMoved(({ by }: { readonly by: number }) => by);

const signed = z.enum(['ahead', 'back']).default('ahead');

function liftLater({ cluster, id, undo }: Injection): void {
  undo('set the clocks right', () => control(cluster, 'clock').removeLayer(id));
}

export const clockJump = defineFault({
  ...clocks,
  name: 'clock-jump',
  summary: 'moves the wall clock of nodes, ahead or back',
  parameters: z.strictObject({ by: duration(), to: signed }),
  needs,
  evidence: movedBy,
  async inject(injection) {
    const { cluster, id, nodes, parameters } = injection;
    liftLater(injection);
    const offsetMs = parameters.to === 'ahead' ? parameters.by : -parameters.by;
    await control(cluster, 'clock').addLayer(id, nodes, { offsetMs });
  },
});

/** A clock at less than half speed only makes a node slow. One at more than triple speed starts elections. */
const DRIFT_MIN = -0.5;
const DRIFT_MAX = 2;

export const clockSkew = defineFault({
  ...clocks,
  name: 'clock-skew',
  summary: 'lets the clocks of nodes run fast or slow, the wall clock and the monotonic one',
  parameters: z.strictObject({ drift: z.number().min(DRIFT_MIN).max(DRIFT_MAX) }),
  needs,
  evidence: clocksDrift,
  async inject(injection) {
    const { cluster, id, nodes, parameters } = injection;
    liftLater(injection);
    await control(cluster, 'clock').addLayer(id, nodes, { drift: parameters.drift });
  },
});

const STROBE_MS_MIN = 10;

export const clockStrobe = defineFault({
  ...clocks,
  name: 'clock-strobe',
  summary: 'moves the wall clock of nodes to and fro, again and again',
  parameters: z.strictObject({
    by: duration(),
    every: duration().refine((ms) => ms >= STROBE_MS_MIN, `must be ${STROBE_MS_MIN}ms or more`),
  }),
  needs,
  evidence: movedBy,
  async inject(injection) {
    const { cluster, id, nodes, parameters, undo } = injection;
    const over = new AbortController();
    const clock = control(cluster, 'clock');
    let strobing = Promise.resolve();
    undo('set the clocks right', async () => {
      over.abort();
      await strobing;
      await clock.removeLayer(id);
    });
    await clock.addLayer(id, nodes, { offsetMs: parameters.by });
    const strobe = async () => {
      for (let isAhead = true; !over.signal.aborted; isAhead = !isAhead) {
        await sleep(cluster.clock, parameters.every, over.signal);
        await clock.addLayer(id, nodes, { offsetMs: isAhead ? -parameters.by : parameters.by });
      }
    };
    strobing = strobe().catch(() => undefined);
  },
});

/** A clock jump that is longer than the lifetime of any certificate that a cluster issues to its nodes. */
const YEAR_MS = 366 * 24 * 3_600_000;

/** Moves the clocks so far ahead that all current certificates have expired for these nodes. */
export const certificateExpiry = defineFault({
  ...clocks,
  name: 'certificate-expiry',
  summary: 'takes nodes to a time at which the certificates of all have ended',
  parameters: z.strictObject({ after: duration().default(YEAR_MS) }),
  needs,
  evidence: clocksMoved(({ after }: { readonly after: number }) => after),
  async inject(injection) {
    const { cluster, id, nodes, parameters } = injection;
    liftLater(injection);
    await control(cluster, 'clock').addLayer(id, nodes, { offsetMs: parameters.after });
  },
});
