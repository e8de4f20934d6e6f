import { readCertificate } from '../../../formats/x509/index.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { readRecord } from './mount-records.ts';
import { revoke } from './revocations.ts';
import { pathOfSerial } from './serial-number.ts';

/** The lease of a certificate. Revoking it revokes the certificate, unless that was never signed. */
export const certificateLease: TypedLeaseKind<{ readonly serial: string }> = {
  expiresByItself: 'certificates',
  async revoke(c, { data }) {
    const { serial } = data;
    await c.transact((storage) => {
      const at = { storage, mount: c.mount, nowMs: c.nowMs };
      const stored = readRecord(at, 'certificate', pathOfSerial(serial));
      if (stored === undefined) return;
      const { notAfterMs } = readCertificate(Buffer.from(stored.certificate, 'base64'));
      if (notAfterMs > c.nowMs) revoke(at, { serial, crlId: stored.crlId, notAfterMs });
    });
  },
};
