import { expect, test } from 'vitest';
import { SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
  describeCertificate,
  hostNamesOf,
  issueNodeCertificate,
} from '../../../../src/server/cluster/certificates/index.ts';
import type { Authority } from '../../../../src/server/cluster/records/authority.ts';
import { waitsForClients } from '../../../../src/server/members/renewal/renew-certificate.ts';

const HOUR_MS = 3_600_000;
const parts = { clusterId: '0f'.repeat(16), clock: systemClock, random: new SystemRandom() };
const [former, present] = [await createClusterCa(parts), await createClusterCa(parts)];
const { csrPem } = await createCertificateRequest({ name: 'n1' });
const names = hostNamesOf(['127.0.0.1:1']);
const certificate = await issueNodeCertificate(former, { ...parts, csrPem, node: 1, ...names });
const lost: Authority = {
  rotation: 1,
  stage: 'trust',
  present: present.certificatePem,
  former: former.certificatePem,
  isFormerKeyLost: true,
  isFinishing: false,
  startedAtMs: 1,
  stageAtMs: 1,
  untilMs: 1,
};

test.each<[string, Partial<Authority>, number, boolean]>([
  ['waits while clients lack the only CA that can sign', {}, 73, true],
  ['does not wait in the last three days', {}, 71, false],
  ['does not wait if the previous CA can sign', { isFormerKeyLost: false }, 73, false],
  ['waits after --finish for nodes that lack the new CA', { isFinishing: true }, 73, true],
  ['does not wait once nodes move', { stage: 'use' }, 73, false],
  ['does not wait after a compromise', { pins: {} }, 73, false],
  ['does not wait on a node of the new CA', { former: present.certificatePem }, 73, false],
])('a renewal %s', (_, change, hoursLeft, waits) => {
  const nowMs = describeCertificate(certificate).notAfterMs - hoursLeft * HOUR_MS;
  expect(waitsForClients({ ...lost, ...change }, certificate, nowMs)).toBe(waits);
});
