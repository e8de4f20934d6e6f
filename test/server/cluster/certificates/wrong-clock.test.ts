import { expect, it } from 'vitest';
import { SystemRandom } from '../../../../src/lib/index.ts';
import {
  checkCertificate,
  createCertificateRequest,
  createClusterCa,
  describeCertificate,
  hostNamesOf,
  issueNodeCertificate,
  isValidAt,
  shouldRenew,
} from '../../../../src/server/cluster/certificates/index.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';

const DAY_MS = 86_400_000;

async function cluster() {
  const clock = new SteppedClock();
  const parts = { clusterId: '0f'.repeat(16), clock, random: new SystemRandom() };
  const ca = await createClusterCa(parts);
  const { csrPem, privateKeyPem } = await createCertificateRequest({ name: 'n1' });
  const issue = (previous?: string) =>
    issueNodeCertificate(ca, {
      ...parts,
      ...hostNamesOf(['127.0.0.1:1']),
      csrPem,
      node: 1,
      previousEndMs: previous === undefined ? undefined : describeCertificate(previous).notAfterMs,
    });
  return { clock, issue, keys: { privateKeyPem, caPem: ca.certificatePem } };
}

it.each([70, 400])(
  'a certificate that a clock renews %d days ahead is valid when the clock comes back',
  async (days) => {
    const { clock, issue } = await cluster();
    const first = await issue();
    clock.wallErrorMs = days * DAY_MS;
    const renewed = await issue(first);
    expect([clock.wallMs(), clock.nowMs].map((ms) => isValidAt(renewed, ms))).toEqual([true, true]);
    expect(shouldRenew(renewed, clock.wallMs() + 59 * DAY_MS)).toBe(false);
    expect(shouldRenew(renewed, clock.wallMs() + 61 * DAY_MS)).toBe(true);
  },
);

it.each([400, -400])(
  'a certificate that is issued during a doubtful jump of %d days is valid by both clocks',
  async (days) => {
    const { clock, issue } = await cluster();
    clock.jumpBy(days * DAY_MS);
    const issued = await issue();
    expect([clock.wallMs(), clock.nowMs].map((ms) => isValidAt(issued, ms))).toEqual([true, true]);
  },
);

it('near the end of the CA a renewed certificate is not due again at once, and after it none is issued', async () => {
  const { clock, issue } = await cluster();
  clock.advance(3_570 * DAY_MS);
  const first = await issue();
  clock.advance(60 * DAY_MS);
  expect(shouldRenew(await issue(first), clock.nowMs)).toBe(false);
  clock.advance(30 * DAY_MS);
  await expect(issue(first)).rejects.toThrow(/CA expired/);
});

it('a node that can sign another certificate may start with one that is not valid yet, unless its CA is not either', async () => {
  const { clock, issue, keys } = await cluster();
  clock.wallErrorMs = 70 * DAY_MS;
  const tls = { ...keys, certificatePem: await issue() };
  expect(() => checkCertificate(tls, clock.nowMs)).toThrow(/not valid before/);
  expect(checkCertificate(tls, clock.nowMs, true).identity?.node).toBe(1);
  expect(() => checkCertificate(tls, 0, true)).toThrow(/is the clock right/);
});

it('a certificate that a clock far behind replaces is valid when the clock comes back', async () => {
  const { clock, issue } = await cluster();
  clock.advance(400 * DAY_MS);
  const first = await issue();
  clock.wallErrorMs = -200 * DAY_MS;
  const renewed = await issue(first);
  expect([clock.wallMs(), clock.nowMs].map((ms) => isValidAt(renewed, ms))).toEqual([true, true]);
});

it('a CA that is made during a doubtful jump is valid when the clock comes back', async () => {
  const clock = new SteppedClock();
  clock.jumpBy(400 * DAY_MS);
  const ca = await createClusterCa({
    clusterId: '0f'.repeat(16),
    clock,
    random: new SystemRandom(),
  });
  expect(isValidAt(ca.certificatePem, clock.nowMs)).toBe(true);
});
