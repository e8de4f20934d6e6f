import { hash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { http } from '../../lib/wire/index.ts';
import { unwritable } from '../errors/file-trouble.ts';

/**
 * The cluster that issued a stored token, and the only one to which commands send it. The record is beside the token's
 * file, because other programs expect only the token in there.
 */
export interface TokenIssuer {
  /** The addresses of the login and of the cluster's members. See `originOf`. */
  readonly origins: readonly string[];
  /** SHA-256 of the CA that the login trusted. */
  readonly caDigest: string;
  /** SHA-256 of the token, because another program may replace it. */
  readonly tokenDigest: string;
}

interface Login {
  readonly token: string;
  readonly urls: readonly string[];
  /** The trusted CA, as PEM. */
  readonly ca?: string;
  /** Reads a path of the HTTP API with the new token. */
  readonly get: (path: string) => Promise<unknown>;
}

type Members = http.Envelope<{ readonly nodes: readonly { readonly api_address: string }[] }>;

/** Call this before the token is written to `tokenFile`. @throws StrongroomError `cli.file-unwritable` */
export async function storeIssuer(tokenFile: string, login: Login): Promise<void> {
  const issuer: TokenIssuer = {
    origins: [...new Set([...login.urls.map(originOf), ...(await memberOrigins(login))])],
    caDigest: hash('sha256', login.ca ?? ''),
    tokenDigest: hash('sha256', login.token),
  };
  try {
    writeFileSync(issuerFile(tokenFile), JSON.stringify(issuer), { mode: 0o600 });
  } catch (error) {
    throw unwritable(tokenFile, error);
  }
}

/** Undefined if no login of ours has stored this token. It then counts like a token in a variable. */
export function storedIssuer(tokenFile: string, token: string): TokenIssuer | undefined {
  try {
    const issuer = JSON.parse(readFileSync(issuerFile(tokenFile), 'utf8')) as TokenIssuer;
    return issuer.tokenDigest === hash('sha256', token) ? issuer : undefined;
  } catch {
    return undefined;
  }
}

export function forgetIssuer(tokenFile: string): void {
  rmSync(issuerFile(tokenFile), { force: true });
}

/** @param ca PEM, if it must also be the CA of the login. */
export function isIssuerAt(issuer: TokenIssuer, urls: readonly string[], ca?: string): boolean {
  const isSameCa = ca === undefined || hash('sha256', ca) === issuer.caDigest;
  return isSameCa && urls.every((url) => issuer.origins.includes(originOf(url)));
}

/** Whether the token in a file may be sent to these addresses. */
export function maySend(tokenFile: string, token: string, urls: readonly string[]): boolean {
  const issuer = storedIssuer(tokenFile, token);
  return issuer === undefined || isIssuerAt(issuer, urls);
}

async function memberOrigins({ urls: [first = ''], get }: Login): Promise<readonly string[]> {
  try {
    const { data } = (await get('sys/cluster/nodes')) as Members;
    const { protocol } = new URL(first);
    return (data?.nodes ?? []).map((node) => originOf(`${protocol}//${node.api_address}`));
  } catch {
    // The login is still valid at its own addresses.
    return [];
  }
}

/** Returns scheme, host and port in one spelling. */
function originOf(url: string): string {
  const origin = URL.canParse(url) ? new URL(url).origin : url;
  return origin.replace(/\/\/(?:127\.0\.0\.1|\[::1\])(?=:|$)/, '//localhost');
}

function issuerFile(tokenFile: string): string {
  return `${tokenFile}.issuer`;
}
