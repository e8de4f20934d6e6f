import { expect, it } from 'vitest';
import { SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
  hostNamesOf,
  issueNodeCertificate,
  loadNodeTls,
  type NodeTls,
} from '../../../../src/server/cluster/certificates/index.ts';
import { issuerAmong } from '../../../../src/server/cluster/certificates/trusted.ts';
import {
  type Authority,
  encodeAuthority,
} from '../../../../src/server/cluster/records/authority.ts';
import { AuthorityFollower } from '../../../../src/server/members/ca-rotation/authority-follower.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const clusterId = '0f'.repeat(16);
const parts = { clusterId, clock: systemClock, random: new SystemRandom() };

it('a certificate that arrives while the CA is replaced is never stored with a CA that did not sign it', async () => {
  const dataDir = temporaryFolder();
  const [former, present] = [await createClusterCa(parts), await createClusterCa(parts)];
  const sign = (ca: typeof former, csrPem: string) =>
    issueNodeCertificate(ca, { ...parts, csrPem, node: 1, ...hostNamesOf(['127.0.0.1:1']) });
  const first = await createCertificateRequest({ name: 'n1' });
  let tls: NodeTls = {
    certificatePem: await sign(former, first.csrPem),
    privateKeyPem: first.privateKeyPem,
    caPem: former.certificatePem,
  };
  let authority: Authority | undefined;
  let following: Promise<void> | undefined;
  const follower = new AuthorityFollower({
    keys: { vouchFor: () => '' },
    identity: { node: 1 },
    config: { dataDir, name: 'n1' },
    clock: systemClock,
    log: quietLogger,
    records: {
      get: () => authority && { value: encodeAuthority(authority), revision: 1 },
    } as never,
    peers: {
      tls: () => tls,
      renewed(fresh: NodeTls) {
        tls = fresh;
      },
    } as never,
    async callLeader({ csr }: { readonly csr?: string } & object) {
      // Between the request and its answer, the cluster switches to the new CA.
      authority ??= {
        rotation: 1,
        stage: 'use',
        present: present.certificatePem,
        former: former.certificatePem,
        isFormerKeyLost: true,
        isFinishing: true,
        startedAtMs: 1,
        stageAtMs: 1,
        untilMs: 1,
      };
      following ??= follower.follow();
      return { certificate: await sign(present, csr ?? '') };
    },
    onChange: () => {},
  });
  await expect(follower.renew()).rejects.toMatchObject({ code: 'cluster.certificate-invalid' });
  await following;
  const stored = await loadNodeTls(dataDir);
  expect(stored).toEqual(tls);
  expect(issuerAmong(tls.certificatePem, tls.caPem)).toBe(present.certificatePem);
});
