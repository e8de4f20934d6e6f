import { resolve } from 'node:path';
import { splitAddress, withBrackets } from '../../../lib/index.ts';
import type { NodeConfigInput } from '../../../server/config/index.ts';
import { refused, type Settings } from './settings.ts';

const ADDRESS = '127.0.0.1:8200';
const REQUEST_BYTES_MAX = 64 * 1024 * 1024;

export interface Listener {
  readonly api: NodeConfigInput['api'];
  /** The address on which the node listens for other nodes. */
  readonly peerListen: string;
  readonly requestBytesMax: number | undefined;
}

/**
 * Settings that restrict access and are not supported here. Ignoring them would let in clients that should be kept out.
 */
const REFUSED: Readonly<Record<string, string>> = {
  x_forwarded_for_client_cert_header:
    'client certificates are never taken from a proxy: have it forward plain TCP, or use another auth method',
  chroot_namespace:
    'a listener cannot be restricted to one namespace: restrict its tokens with policies',
};

export function listenerOf(settings: Settings, notes: string[]): Listener {
  for (const [name, why] of Object.entries(REFUSED)) {
    const value = settings.text(name);
    if (value !== undefined && value !== 'false') throw refused(`${settings.nameOf(name)}: ${why}`);
  }
  const listen = whole(settings.text('address') ?? ADDRESS);
  const { host, port } = splitAddress(listen);
  const isPlain = settings.flag('tls_disable') ?? false;
  const tls = isPlain ? undefined : certificateOf(settings);
  const clientCaFile = clientCaOf(settings);
  // As in Vault, TLS 1.2 is accepted unless the file says otherwise.
  const speaksTls12 = settings.text('tls_min_version') !== 'tls13';
  const bytes = settings.wholeNumber('max_request_size');
  for (const name of [
    'disable_unauthed_rekey_endpoints',
    'disable_unauthed_generate_root_endpoints',
  ])
    if (settings.flag(name) === false)
      notes.push(`${settings.nameOf(name)} = false has no effect: these endpoints need a token`);
  return {
    api: {
      listen,
      ...(isPlain ? { insecurePlaintext: true } : {}),
      ...(tls === undefined ? {} : { tls }),
      ...(speaksTls12 && !isPlain ? { tlsMin: '1.2' } : {}),
      ...(clientCaFile === undefined || isPlain ? {} : { clientCaFile }),
      ...forwardedForOf(settings),
      ...proxyProtocolOf(settings),
    },
    peerListen: whole(settings.text('cluster_address') ?? `${withBrackets(host)}:${port + 1}`),
    requestBytesMax:
      bytes === undefined || bytes <= 0 ? undefined : Math.min(bytes, REQUEST_BYTES_MAX),
  };
}

/** Reads the settings for `X-Forwarded-For`. A listener with proxies refuses other clients by default, as in Vault. */
function forwardedForOf(settings: Settings): Pick<Listener['api'], 'forwardedFor'> {
  const proxies = settings.list('x_forwarded_for_authorized_addrs');
  const hopsSkipped = settings.wholeNumber('x_forwarded_for_hop_skips') ?? 0;
  const refuseOthers = settings.flag('x_forwarded_for_reject_not_authorized') ?? true;
  const refuseMissing = settings.flag('x_forwarded_for_reject_not_present') ?? true;
  // Without trusted proxies, the other settings of the PROXY protocol have no effect, as in Vault.
  return proxies.length === 0
    ? {}
    : { forwardedFor: { proxies, hopsSkipped, refuseOthers, refuseMissing } };
}

function proxyProtocolOf(settings: Settings): Pick<Listener['api'], 'proxyProtocol'> {
  const behavior = settings.text('proxy_protocol_behavior');
  const proxies = settings.list('proxy_protocol_authorized_addrs');
  if (behavior === undefined) return {};
  if (behavior !== 'allow_authorized' && behavior !== 'deny_unauthorized')
    throw refused(
      `${settings.nameOf('proxy_protocol_behavior')} "${behavior}" would trust any sender: use "deny_unauthorized", and list the proxies in proxy_protocol_authorized_addrs`,
    );
  if (proxies.length === 0)
    throw refused(`${settings.nameOf('proxy_protocol_authorized_addrs')} is empty`);
  return { proxyProtocol: { proxies, refuseOthers: behavior === 'deny_unauthorized' } };
}

/** Reads a listener's TLS files. Their paths are relative to the folder in which the server is started, as in Vault. */
function certificateOf(settings: Settings) {
  const certificate = settings.text('tls_cert_file');
  const key = settings.text('tls_key_file');
  if (certificate !== undefined && key !== undefined)
    return { certificateFile: resolve(certificate), keyFile: resolve(key) };
  if (certificate !== undefined || key !== undefined)
    throw refused('tls_cert_file and tls_key_file must be set together');
  return undefined;
}

/** Returns the CA for client certificates. As in Vault, it is only used if clients must have one. */
function clientCaOf(settings: Settings): string | undefined {
  const file = settings.text('tls_client_ca_file');
  if (settings.flag('tls_require_and_verify_client_cert') !== true) return undefined;
  if (file !== undefined) return resolve(file);
  throw refused(
    `${settings.nameOf('tls_require_and_verify_client_cert')} needs tls_client_ca_file: otherwise, a certificate from any public CA would be accepted`,
  );
}

/** Completes a listen address. ":8200" means every address of this machine, as in Go. */
function whole(address: string): string {
  if (address.includes('{{'))
    throw refused(
      `the address ${address} is a template, which is not supported: use a literal address`,
    );
  return address.startsWith(':') ? `0.0.0.0${address}` : address;
}
