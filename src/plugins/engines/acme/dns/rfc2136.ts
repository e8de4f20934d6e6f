/** Dynamic updates (RFC 2136) over TCP, signed with TSIG (RFC 8945). */
import { createHmac, randomInt, timingSafeEqual } from 'node:crypto';
import { connect } from 'node:net';
import { canonicalHost, whyNoResponse } from '../../../../lib/index.ts';
import { serverRefused, serverUnreachable } from '../../../account-rotation/index.ts';
import type { TxtRecord, Zone } from '../records.ts';
import { dnsAddress, reachable } from './nameservers.ts';
import { cannotChange, type Provider, TTL_SECONDS, type ZoneContext } from './provider.ts';

const ALGORITHMS = ['hmac-sha256', 'hmac-sha384', 'hmac-sha512'] as const;
const TYPE = { soa: 6, txt: 16, tsig: 250 } as const;
const CLASS = { internet: 1, none: 254, any: 255 } as const;
const OPCODE_UPDATE = 5 << 11;
const HEADER_BYTES = 12;
const FUDGE_SECONDS = 300;
const EXCHANGE_MS_MAX = 10_000;
const CODES: Readonly<Record<number, readonly [name: string, hint: string]>> = {
  2: ['SERVFAIL', 'see its log'],
  5: ['REFUSED', 'allow the key to update TXT records of the zone'],
  9: ['NOTAUTH', 'it is not the primary of the zone, or the key may not update it'],
  10: ['NOTZONE', 'the name belongs to another zone'],
  16: ['BADSIG', 'tsig_secret is wrong'],
  17: ['BADKEY', 'tsig_name or tsig_algorithm is wrong, or the key may not update the zone'],
  18: ['BADTIME', "its clock differs from this node's by more than five minutes"],
};

export const rfc2136: Provider = {
  needs: ['server', 'tsigName', 'tsigSecret'],
  credentials: [],
  optional: ['tsigAlgorithm'],
  faultOf(zone) {
    if (dnsAddress(zone.server) === undefined) return 'server must be HOST or HOST:PORT';
    if (!/^(?=.{1,253}$)[\w-]{1,63}(?:\.[\w-]{1,63})*\.?$/.test(zone.tsigName))
      return 'tsig_name must be a DNS name';
    if (!/^[A-Za-z\d+/]{2,}={0,2}$/.test(zone.tsigSecret)) return 'tsig_secret must be in base64';
    const isKnown = ALGORITHMS.some((one) => one === algorithmOf(zone));
    return isKnown ? undefined : `tsig_algorithm must be one of ${ALGORITHMS.join(', ')}`;
  },
  async change(c, record, isWanted): Promise<undefined> {
    const what = `${cannotChange(record)} at ${c.zone.server}`;
    const { message, mac } = signed(c, update(c.name, record, isWanted));
    const response = await exchange(c, message).catch((error: unknown) => {
      throw serverUnreachable(what, whyNoResponse(error));
    });
    const code = codeIn(c.zone, response, mac);
    if (code === undefined)
      throw serverUnreachable(what, 'its response is not signed with the key');
    const [name, hint] = CODES[code] ?? [`code ${code}`];
    if (code !== 0) throw serverRefused(what, name, hint);
  },
};

const algorithmOf = ({ tsigAlgorithm }: Zone) => tsigAlgorithm || ALGORITHMS[0];
/** Encodes numbers of 16 bits. */
const words = (...numbers: readonly number[]) =>
  Buffer.from(numbers.flatMap((one) => [one >> 8, one]));
const counted = (bytes: Uint8Array) => Buffer.concat([words(bytes.length), bytes]);
const shortText = (text: string) => Buffer.concat([Buffer.of(text.length), Buffer.from(text)]);
const wireName = (name: string) =>
  Buffer.concat(`${canonicalHost(name)}.`.split('.').map(shortText));

/** A message that adds one record (2.5.1) or deletes it (2.5.4). */
function update(zone: string, { name, value }: TxtRecord, isWanted: boolean): Buffer {
  return Buffer.concat([
    words(randomInt(0x1_0000), OPCODE_UPDATE, 1, 0, 1, 0),
    wireName(zone),
    words(TYPE.soa, CLASS.internet),
    wireName(name),
    words(TYPE.txt, ...(isWanted ? [CLASS.internet, 0, TTL_SECONDS] : [CLASS.none, 0, 0])),
    counted(shortText(value)),
  ]);
}

/** @param timers the time and the fudge. @param rest the error, and the other data with its length (RFC 8945 4.3.3). */
function macOf(zone: Zone, content: Buffer, timers: Buffer, rest: Buffer): Buffer {
  const algorithm = algorithmOf(zone);
  const variables = [
    wireName(zone.tsigName),
    words(CLASS.any, 0, 0),
    wireName(algorithm),
    timers,
    rest,
  ];
  return createHmac(algorithm.slice('hmac-'.length), Buffer.from(zone.tsigSecret, 'base64'))
    .update(Buffer.concat([content, ...variables]))
    .digest();
}

function signed({ zone, clock }: ZoneContext, unsigned: Buffer) {
  const timers = words(0, 0, 0, FUDGE_SECONDS);
  timers.writeUIntBE(Math.floor(clock.wallMs() / 1000), 0, 6);
  const rest = words(0, 0);
  const mac = macOf(zone, unsigned, timers, rest);
  const data = [wireName(algorithmOf(zone)), timers, counted(mac), unsigned.subarray(0, 2), rest];
  const head = [wireName(zone.tsigName), words(TYPE.tsig, CLASS.any, 0, 0)];
  const message = Buffer.concat([unsigned, ...head, counted(Buffer.concat(data))]);
  message.writeUInt16BE(1, HEADER_BYTES - 2);
  return { message, mac };
}

/**
 * The code of a response: 0 for success, and undefined if it is damaged or a success that isn't signed. Errors may be
 * unsigned, because the server may not know the key.
 */
function codeIn(zone: Zone, response: Buffer, requestMac: Buffer): number | undefined {
  try {
    const code = response.readUInt8(3) & 0xf;
    const start = lastRecordIn(response);
    const head = afterName(response, start);
    const isSigned = head < response.length && response.readUInt16BE(head) === TYPE.tsig;
    if (!isSigned) return code || undefined;
    const timers = afterName(response, head + 10);
    const macEnd = timers + 10 + response.readUInt16BE(timers + 8);
    const error = response.readUInt16BE(macEnd + 2) || code;
    if (error !== 0) return error;
    const unsigned = Buffer.from(response.subarray(0, start));
    response.copy(unsigned, 0, macEnd, macEnd + 2);
    unsigned.writeUInt16BE(response.readUInt16BE(HEADER_BYTES - 2) - 1, HEADER_BYTES - 2);
    const content = Buffer.concat([counted(requestMac), unsigned]);
    const mac = macOf(
      zone,
      content,
      response.subarray(timers, timers + 8),
      response.subarray(macEnd + 2),
    );
    return timingSafeEqual(mac, response.subarray(timers + 10, macEnd)) ? 0 : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** The offset of the last record, or the end if there is none. */
function lastRecordIn(message: Buffer): number {
  let at = HEADER_BYTES;
  for (let left = message.readUInt16BE(4); left > 0; left--) at = afterName(message, at) + 4;
  const records = message.readUInt16BE(6) + message.readUInt16BE(8) + message.readUInt16BE(10);
  for (let left = records; left > 1; left--) {
    at = afterName(message, at) + 10;
    at += message.readUInt16BE(at - 2);
  }
  return at;
}

/** A name ends with an empty label, or with a pointer of two bytes (RFC 1035 4.1.4). */
function afterName(message: Buffer, start: number): number {
  for (let at = start; ; ) {
    const length = message[at] ?? 0;
    if (length === 0 || length >= 0xc0) return at + (length === 0 ? 1 : 2);
    at += 1 + length;
  }
}

/** @returns the response, which is incomplete if the server closes the connection early. */
async function exchange(c: ZoneContext, message: Buffer): Promise<Buffer> {
  const signal = AbortSignal.any([c.signal, AbortSignal.timeout(EXCHANGE_MS_MAX)]);
  const socket = connect({ ...(await reachable(c, c.zone.server)), signal });
  socket.write(counted(message));
  let received = Buffer.alloc(0);
  for await (const piece of socket) {
    received = Buffer.concat([received, piece as Buffer]);
    if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) break;
  }
  return received.subarray(2);
}
