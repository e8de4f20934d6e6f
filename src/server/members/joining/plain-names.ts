import { faultOfName, invalidRequest, StrongroomError } from '../../../lib/index.ts';

/**
 * Checks the region and node name of a join token like those in a configuration, because both become metric labels and
 * appear in tables and logs.
 *
 * @throws StrongroomError `request.invalid`
 */
export function requirePlainNames(token: { readonly region: string; readonly name: string }): void {
  for (const text of [token.region, token.name]) {
    const fault = text === '' ? undefined : faultOfName(text);
    if (fault === undefined) continue;
    throw invalidRequest(`Cannot create a join token: the name of a node or region ${fault}`);
  }
}

/**
 * Checks what a joining node says about itself, because all other nodes display it. Its addresses for clients and nodes
 * are checked when its certificate is issued.
 *
 * @throws StrongroomError `cluster.join-refused`
 */
export function requirePlainNode(node: {
  readonly name: string;
  readonly metricsAddress: string;
  readonly version: string;
}): void {
  const fault = faultOfName(node.name);
  if (fault !== undefined) throw refused(`its name ${fault}`);
  for (const text of [node.metricsAddress, node.version]) {
    if (!/^[\x21-\x7e]*$/.test(text)) {
      throw refused('its metrics address or version is not printable ASCII');
    }
  }
}

function refused(why: string): StrongroomError {
  return new StrongroomError('cluster.join-refused', `Cannot admit the node: ${why}`);
}
