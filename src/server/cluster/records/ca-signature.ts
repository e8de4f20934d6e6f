import { sign, verify, X509Certificate } from 'node:crypto';
import { lengthPrefixed, utf8Bytes } from '../../../lib/index.ts';
import { certificatesIn } from '../certificates/index.ts';

/** A statement of the cluster's CA. Its first field names its kind, so that no signature fits another kind. */
export type Statement = readonly [domain: string, ...fields: string[]];

/** @returns the signature in base64. */
export function signAsCa(statement: Statement, privateKeyPem: string): string {
  return sign('sha256', bytesOf(statement), privateKeyPem).toString('base64');
}

/** @param trustedPem the CAs that the node trusts. */
export function isSignedByCa(statement: Statement, signature: string, trustedPem: string): boolean {
  return certificatesIn(trustedPem).some((ca) => {
    const key = new X509Certificate(ca).publicKey;
    return verify('sha256', bytesOf(statement), key, Buffer.from(signature, 'base64'));
  });
}

const bytesOf = (statement: Statement) => lengthPrefixed(...statement.map(utf8Bytes));
