import { describe, expect, it } from 'vitest';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { bestOf } from '../../../../src/server/cluster/leadership/fitness.ts';
import { replaceOlderLeader } from '../../../../src/server/cluster/leadership/older-leader.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import { isNewerBuild } from '../../../../src/server/cluster/upgrades/newer-build.ts';

const OLD = { version: '0.1.0+aaaaaaaaaaaa' };
const NEW = { version: '0.1.0+bbbbbbbbbbbb', sourceDateMs: 2_000 };
const MINUTE_MS = 60_000;

interface Build {
  readonly version: string;
  readonly sourceDateMs?: number;
}

function report(node: number, { version, ...date }: Build, state = 'unsealed'): NodeReport {
  const seal = { state, restartReady: true, reason: '', lastProofAtMs: 0, slots: [] };
  const common = { leader: 1, role: 'follower', term: 1, commit: 1, applied: 1, lagMs: 0 };
  return {
    ...common,
    node,
    healthy: true,
    reason: '',
    version,
    seal,
    details: { certificateEndsMs: 0, ...date },
  };
}

/** Node 2 of voters 1 to 3 runs the new build. Node 1 leads with the old one. */
function node(third: NodeReport = report(3, NEW)) {
  const self = { node: 2, leader: 1, term: 1, hasBuildLed: true, nowMs: 0 };
  const reports = [report(1, OLD), report(2, NEW), third];
  let requests = 0;
  const warnings: string[] = [];
  const look = replaceOlderLeader({
    raft: {
      status: () => ({ ...self, membership: { voters: [1, 2, 3] } }) as never,
      requestLeadership: () => void requests++,
    },
    own: { version: NEW.version, details: { sourceDateMs: NEW.sourceDateMs } },
    query: async (asked) => reports[asked - 1] ?? report(asked, OLD),
    reports: async () => reports,
    hasBuildLed: () => self.hasBuildLed,
    clock: { monotonicMs: () => self.nowMs, wallMs: () => 0, after: () => ({ cancel() {} }) },
    log: { ...quietLogger, warn: (_: object, text: string) => void warnings.push(text) } as never,
  });
  return {
    self,
    reports,
    warnings,
    /** Checks every two seconds for this long. Returns the number of requests so far. */
    watch: async (forMs: number): Promise<number> => {
      for (const untilMs = self.nowMs + forMs; self.nowMs < untilMs; self.nowMs += 2_000)
        await look(new AbortController().signal);
      return requests;
    },
  };
}

describe('a voter with a newer build than the leader', () => {
  it('asks for leadership once and logs a warning', async () => {
    const { self, warnings, watch } = node();
    expect(await watch(8_000)).toBe(0);
    expect(await watch(10_000)).toBe(1);
    expect(warnings).toHaveLength(1);
    Object.assign(self, { leader: 2, term: 2 });
    expect(await watch(10 * MINUTE_MS)).toBe(1);
  });

  it('asks less and less often if the older build returns again and again', async () => {
    const { self, watch } = node();
    expect(await watch(24 * 60 * MINUTE_MS)).toBeLessThan(32);
    self.term = 2;
    const before = await watch(2_000);
    expect((await watch(30 * MINUTE_MS)) - before).toBeLessThanOrEqual(1);
  });

  it('gives the operator ten minutes to restart the leader last in an update', async () => {
    const { self, watch } = node();
    self.hasBuildLed = false;
    expect(await watch(9 * MINUTE_MS)).toBe(0);
    expect(await watch(2 * MINUTE_MS)).toBe(1);
  });

  it('leaves the older leader ten minutes once most voters have gone back', async () => {
    const { watch } = node(report(3, OLD));
    expect(await watch(9 * MINUTE_MS)).toBe(0);
    expect(await watch(2 * MINUTE_MS)).toBe(1);
  });

  it('defers to another such voter with a lower id, unless that is sealed', async () => {
    const third = node();
    third.self.node = 3;
    expect(await third.watch(MINUTE_MS)).toBe(0);
    third.reports[1] = report(2, NEW, 'sealed');
    expect(await third.watch(MINUTE_MS)).toBe(1);
  });

  it('does not ask a leader with the same or a newer build', async () => {
    for (const build of [NEW, { version: '0.2.0+cccccccccccc' }]) {
      const follower = node();
      follower.reports[0] = report(1, build);
      expect(await follower.watch(20 * MINUTE_MS)).toBe(0);
    }
  });
});

it('the next leader of a planned hand-over is a voter with the newest build', () => {
  const behind = { ...report(2, NEW), applied: 5 };
  const ahead = { ...report(3, OLD), applied: 9 };
  expect(bestOf([behind, ahead], [1, 2, 3], 1)?.node).toBe(2);
  expect(bestOf([ahead, behind], [1, 2, 3], 1)?.node).toBe(2);
});

it.each([
  ['a later version', '0.2.0+a', 1, '0.1.9+b', 2, true],
  ['a version with more digits', '0.10.0+a', 1, '0.9.0+b', 2, true],
  ['the same version from later sources', '0.1.0+a', 2, '0.1.0+b', 1, true],
  ['the same version from earlier sources', '0.1.0+a', 1, '0.1.0+b', 2, false],
  ['the same build', '0.1.0+a', 2, '0.1.0+a', 1, false],
  ['a program that runs from its sources', '0.2.0', undefined, '0.1.0+a', 1, false],
] as const)('%s is compared by version and date', (_, version, atMs, other, otherAtMs, isNewer) => {
  const one = { version, details: { sourceDateMs: atMs } };
  expect(isNewerBuild(one, { version: other, details: { sourceDateMs: otherAtMs } })).toBe(isNewer);
});
