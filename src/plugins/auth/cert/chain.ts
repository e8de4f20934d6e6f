import type { Certificate } from './certificate.ts';

const CHAIN_MAX = 8;

/**
 * Finds the chain from a client's certificate to a trusted CA, client first (RFC 5280 6.1). Each certificate is signed
 * by the next one, which must be valid now and allowed to sign at this depth.
 *
 * @param others certificates that the client also sent. They are only trusted if a trusted CA has signed them.
 * @returns undefined if there is no such chain.
 */
export function chainTo(
  trusted: readonly Certificate[],
  client: Certificate,
  others: readonly Certificate[],
  nowMs: number,
): readonly Certificate[] | undefined {
  const isGood = (certificate: Certificate) =>
    certificate.fault === undefined &&
    certificate.notBeforeMs <= nowMs &&
    nowMs < certificate.notAfterMs;
  // A CA may have several certificates, such as an expired one or one from another root. All are tried, shortest chains
  // first, but each joins only one chain, so that a client cannot make the search expensive.
  const unused = new Set(others);
  const chains = [{ chain: [client], last: client }];
  for (const { chain, last } of chains) {
    // Weak signatures are only checked here, because that of a trusted CA does not matter (RFC 5280 6.1.1).
    if (!isGood(last) || last.isSignedWeakly || chain.length > CHAIN_MAX) continue;
    const below = constrained(chain).length;
    const signs = (signer: Certificate) => isGood(signer) && hasSigned(signer, last, below);
    const root = trusted.find((signer) => signs(signer) && obeysConstraints([...chain, signer]));
    if (root !== undefined) return [...chain, root];
    for (const next of [...unused].filter(signs)) {
      unused.delete(next);
      chains.push({ chain: [...chain, next], last: next });
    }
  }
  return undefined;
}

/** The CAs of a chain that count for the path length and name constraints of the next one (RFC 5280 6.1.3, 6.1.4). */
function constrained(chain: readonly Certificate[]): readonly Certificate[] {
  return chain.slice(1).filter(({ isSelfIssued }) => !isSelfIssued);
}

/**
 * Checks the name constraints of a chain. The cost is the number of names times the number of constraints, so call it
 * only once a trusted CA has signed the chain.
 */
function obeysConstraints(chain: readonly Certificate[]): boolean {
  const ofClient = chain
    .slice(0, 1)
    .flatMap(({ names, impliedNames }) => [...names, ...impliedNames]);
  return chain.every((signer, at) => {
    const ofAuthorities = constrained(chain.slice(0, at)).flatMap(({ names }) => names);
    return at === 0 || signer.mayVouchFor([...ofClient, ...ofAuthorities]);
  });
}

/** @param below number of CAs between `signer` and the client. */
function hasSigned(signer: Certificate, signed: Certificate, below: number): boolean {
  const { authoritiesBelowMax } = signer;
  if (authoritiesBelowMax === undefined || authoritiesBelowMax < below) return false;
  return signed.node.checkIssued(signer.node) && signed.node.verify(signer.node.publicKey);
}
