import { shellWord } from '../../lib/index.ts';
import type { LocalDocument, LocalOptions, StartedCluster } from '../local-cluster/index.ts';

/**
 * Describes how to use a started local cluster: its console, and lines to paste into another terminal. All paths are
 * absolute, so the lines work in any folder.
 *
 * @param commandFolder the folder to add to PATH, if the shell does not find `strongroom`.
 */
export function nextSteps(
  { cluster, document, isTokenAccepted }: StartedCluster,
  commandFolder: string | undefined,
): string {
  const { options } = cluster;
  const addresses = voterAddresses(document, options);
  const exports = [
    ...(commandFolder === undefined ? [] : [`PATH=${shellWord(commandFolder)}:"$PATH"`]),
    `STRONGROOM_ADDR=${addresses.join(',')}`,
    ...(options.insecurePlaintext
      ? ['STRONGROOM_INSECURE_PLAINTEXT=1']
      : [`STRONGROOM_CACERT=${shellWord(document.caFile)}`]),
    ...(isTokenAccepted ? [`STRONGROOM_TOKEN="$(cat ${shellWord(document.rootTokenFile)})"`] : []),
  ];
  return [
    `Console: ${addresses[0] ?? ''}/ui/`,
    ...(options.insecurePlaintext
      ? []
      : [
          "Your browser will warn about the certificate, because it does not know this cluster's own CA.",
        ]),
    ...(isTokenAccepted ? [`Log in there with the token in ${document.rootTokenFile}`] : []),
    '',
    'To use the cluster from another terminal, paste these lines there:',
    '',
    ...exports.map((variable) => `  export ${variable}`),
    ...(isTokenAccepted ? [] : ['', ...withoutToken(document, cluster.nodes[0]?.configFile ?? '')]),
    '',
  ].join('\n');
}

/** Returns the addresses of all voters, so that commands still find the cluster after one was killed. */
function voterAddresses(
  { nodes }: LocalDocument,
  { insecurePlaintext }: LocalOptions,
): readonly string[] {
  const scheme = insecurePlaintext ? 'http' : 'https';
  return nodes
    .filter((node) => node.kind === 'voter')
    .map((node) => `${scheme}://${node.grpcAddress}`);
}

function withoutToken({ rootTokenFile }: LocalDocument, configFile: string): readonly string[] {
  return [
    `The cluster does not accept the token in ${rootTokenFile}. Log in as somebody else:`,
    '',
    '  strongroom login --method userpass username=NAME',
    '',
    'If nobody can log in, create a root token for one hour:',
    '',
    `  strongroom operator generate-root -c ${shellWord(configFile)}`,
  ];
}
