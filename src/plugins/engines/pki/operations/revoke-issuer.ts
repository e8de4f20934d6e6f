import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import { refreshCrl } from '../crl/crl-job.ts';
import { allIssuers, hasSigned, requireIssuer } from '../issuers.ts';
import { issuerRef, mount, unixSeconds } from '../messages.ts';
import { writeRecord } from '../mount-records.ts';
import { revoke } from '../revocations.ts';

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
          const { serial, notAfterMs } = issuer.certificate;
          const above = (await allIssuers(at)).find(
            (candidate) =>
              candidate.record.crlId !== issuer.record.crlId && hasSigned(candidate, issuer),
          );
          const crlId = above?.record.crlId;
          const usages = issuer.record.usages.filter((usage) => usage !== 'issuing-certificates');
          const revokedAtMs = issuer.record.revokedAtMs ?? c.nowMs;
          writeRecord(at, 'issuer', [issuer.id], { ...issuer.record, usages, revokedAtMs });
          // A revoked root is put on no revocation list, because it could only be on its own, which nobody would trust
          // any more.
          if (crlId !== undefined) revoke(at, { serial, crlId, notAfterMs });
          return { issuerId: issuer.id, revokedAtMs, crlId };
        },
        { answer: ({ issuerId, revokedAtMs }) => ({ issuerId, revokedAtMs }) },
      );
      const { crlId, ...response } = result;
      if (crlId !== undefined) await refreshCrl(c, crlId);
      return response;
    },
  },
});
