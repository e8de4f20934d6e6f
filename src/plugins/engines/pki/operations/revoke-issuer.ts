import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import { refreshCrl } from '../crl/crl-job.ts';
import { listRevokedIssuers, requireIssuer } from '../issuers.ts';
import { issuerRef, mount, unixSeconds } from '../messages.ts';
import { writeRecord } from '../mount-records.ts';

export const revokeIssuer: Operation = defineOperation({
  name: 'pki.revokeIssuer',
  summary: "Revokes the certificate of an issuer, which then can't issue any more",
  pathTemplate: '{mount}/issuer/{issuerRef}/revoke',
  capability: 'update',
  onlyRemoves: true,
  engine: 'pki',
  request: { mount, issuerRef },
  response: {
    revision,
    issuerId: { type: 'string', about: 'Its id' },
    revokedAtMs: {
      type: 'uint64',
      httpName: 'revocation_time',
      toHttp: unixSeconds,
      about: 'When it was revoked',
    },
  },
  run: {
    kind: 'procedure',
    async handle(c, request) {
      const { result } = await c.transact(
        async (storage) => {
          const at = { storage, mount: c.mount, nowMs: c.nowMs };
          const issuer = requireIssuer(at, request.issuerRef);
          const usages = issuer.record.usages.filter((usage) => usage !== 'issuing-certificates');
          const revokedAtMs = issuer.record.revokedAtMs ?? c.nowMs;
          writeRecord(at, 'issuer', [issuer.id], { ...issuer.record, usages, revokedAtMs });
          return { issuerId: issuer.id, revokedAtMs, crlIds: await listRevokedIssuers(at) };
        },
        { answer: ({ issuerId, revokedAtMs }) => ({ issuerId, revokedAtMs }) },
      );
      const { crlIds, ...response } = result;
      for (const crlId of crlIds) await refreshCrl(c, crlId);
      return response;
    },
  },
});
