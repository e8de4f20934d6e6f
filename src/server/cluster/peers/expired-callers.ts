/**
 * The one exchange that an expired certificate allows: the caller gets a short statement, and can send nothing. It runs
 * on a TLS server of its own, so the server for all other calls refuses such a certificate in its handshake.
 */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect, createServer, type TLSSocket } from 'node:tls';
import * as z from 'zod';
import { jsonObjectIn, splitAddress } from '../../../lib/index.ts';
import { identityInAltNames, issuerAmong, type NodeTls } from '../certificates/index.ts';
import { peerContext } from './peer-credentials.ts';
import type { PeerIdentity } from './peer-gate.ts';

/** The byte that such a caller sends before its handshake. No TLS record begins with it (RFC 8446 5.1). */
export const EXPIRED_PREFACE = 0x45;
const RESPONSE_MS = 5_000;
const STATEMENT_CHARS_MAX = 64 * 1024;

const loginSchema = z.object({
  isClaimed: z.boolean(),
  rejected: z.array(z.string().max(2)).max(64),
});

const statementSchema = z.object({
  /** The clock of the node's machine. */
  wallMs: z.number(),
  /** The voters that the node knows. */
  voters: z.array(z.number()).max(1000).optional(),
  /** The code with which the node would refuse the caller even with a new certificate. */
  refusal: z.string().max(100).optional(),
  /** The node's logins to HSMs, by the name of their record. */
  logins: z.record(z.string(), loginSchema).default({}),
});

export type PeerStatement = z.infer<typeof statementSchema>;

/** A statement, and the node that made it. */
export interface MemberStatement extends PeerStatement {
  readonly node: number;
  /** Whether its own certificate is valid. Otherwise an old disk is enough to pose as it. */
  readonly isCertified: boolean;
}

/** Sends a statement to a caller that holds a certificate of a trusted CA, whatever its dates. */
export function answerExpired(
  socket: Socket,
  tls: NodeTls,
  statementFor: (caller: PeerIdentity) => PeerStatement,
): void {
  const demands = { requestCert: true, rejectUnauthorized: false, handshakeTimeout: RESPONSE_MS };
  const server = createServer({ ...peerContext(tls), ...demands }, (secure) => {
    secure.on('error', () => {});
    secure.setTimeout(RESPONSE_MS, () => secure.destroy());
    const caller = nodeBehind(secure, tls);
    if (caller === undefined) secure.destroy();
    else secure.end(JSON.stringify(statementFor(caller)), () => secure.destroySoon());
  });
  server.on('tlsClientError', (_, secure) => secure.destroy());
  server.emit('connection', socket);
}

/** @returns the statement of the node at this address, or why there is none. */
export function askAsExpired(address: string, tls: NodeTls): Promise<MemberStatement | string> {
  return new Promise((resolve) => {
    const socket = connectTcp(splitAddress(address));
    const timer = setTimeout(() => end('it does not respond'), RESPONSE_MS);
    const end = (outcome: MemberStatement | string) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(outcome);
    };
    socket.on('error', () => end('it is unreachable'));
    socket.write(Uint8Array.of(EXPIRED_PREFACE), (error) => {
      if (error || socket.destroyed) return;
      // `nodeBehind` verifies the certificate, because the other node's may have expired, too.
      const secure = connect({ socket, ...peerContext(tls), rejectUnauthorized: false });
      const closed = () => end('it is starting');
      secure.on('error', closed).on('close', closed);
      secure.once('secureConnect', () => readStatement(secure, tls, end));
    });
  });
}

function readStatement(
  secure: TLSSocket,
  tls: NodeTls,
  end: (outcome: MemberStatement | string) => void,
) {
  const node = nodeBehind(secure, tls)?.node;
  if (node === undefined) return end('it has another CA; if that was replaced, replace this node');
  const { validTo = '' } = secure.getPeerX509Certificate() ?? {};
  const isCertified = Date.now() <= Date.parse(validTo);
  let text = '';
  secure.setEncoding('utf8').on('data', (part: string) => {
    text += part;
    if (text.length > STATEMENT_CHARS_MAX) end('its response is too long');
  });
  secure.once('end', () => {
    const { data } = statementSchema.safeParse(jsonObjectIn(text));
    end(data === undefined ? 'it refuses the CA of this node' : { ...data, node, isCertified });
  });
}

/** The node at the other end. The handshake has proved that it has the key of its certificate. */
function nodeBehind(secure: TLSSocket, { caPem }: NodeTls): PeerIdentity | undefined {
  const certificate = secure.getPeerX509Certificate();
  const node = identityInAltNames(certificate?.subjectAltName)?.node;
  if (certificate === undefined || node === undefined) return undefined;
  const pem = certificate.toString();
  return issuerAmong(pem, caPem) === undefined ? undefined : { node, pem };
}
