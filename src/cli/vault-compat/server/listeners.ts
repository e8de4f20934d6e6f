import { isDeepStrictEqual } from 'node:util';
import { type Listener, listenerOf } from './listener.ts';
import { refused, type Settings } from './settings.ts';

/** Settings that must be the same for all listeners, because a node has one certificate and one list of proxies. */
const SHARED = {
  tls: 'tls_cert_file and tls_key_file',
  tlsMin: 'tls_min_version',
  clientCaFile: 'tls_require_and_verify_client_cert and tls_client_ca_file',
  forwardedFor: 'x_forwarded_for_...',
  proxyProtocol: 'proxy_protocol_...',
} as const;
const OF_TLS: readonly string[] = ['tls', 'tlsMin', 'clientCaFile'];

/**
 * Combines the listeners of a configuration: the first one with TLS, and the addresses of the others in
 * `api.alsoListen`.
 *
 * @throws StrongroomError `config.invalid`
 */
export function listenersOf(settings: Settings, notes: string[]): Listener {
  const blocks = settings.kinds('listener');
  const foreign = blocks.find(({ kind }) => kind !== 'tcp');
  if (foreign !== undefined)
    throw refused(`the listener type "${foreign.kind}" is not supported: use "tcp"`);
  const listeners = blocks.map((block) => listenerOf(block.settings, notes));
  for (const block of blocks)
    notes.push(
      ...block.settings.unread.map(
        (name) => `The setting ${name} is not supported and has no effect`,
      ),
    );
  const main = listeners.find(({ api }) => api.insecurePlaintext !== true) ?? listeners[0];
  if (main === undefined) throw refused('the configuration has no listener "tcp"');
  const others = listeners.filter((listener) => listener !== main);
  for (const { api } of others) requireSame(main.api, api);
  if (others.length === 0) return main;
  const limits = listeners.flatMap(({ requestBytesMax = [] }) => requestBytesMax);
  return {
    ...main,
    api: {
      ...main.api,
      alsoListen: others.map(({ api: { listen, insecurePlaintext = false } }) => ({
        listen,
        insecurePlaintext,
      })),
    },
    requestBytesMax: limits.length === 0 ? undefined : Math.min(...limits),
  };
}

function requireSame(main: Listener['api'], other: Listener['api']): void {
  const names = Object.keys(SHARED) as (keyof typeof SHARED)[];
  const different = names
    .filter((name) => other.insecurePlaintext !== true || !OF_TLS.includes(name))
    .find((name) => !isDeepStrictEqual(main[name], other[name]));
  if (different === undefined) return;
  throw refused(
    `the listeners at ${main.listen} and ${other.listen} have different settings for ${SHARED[different]}, which must be the same for all`,
  );
}
