import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { isIP, Socket } from 'node:net';
import { hostname } from 'node:os';

// Tests only reach servers that they start themselves. Without this, one that forgets an address would ask a real cloud.

const ofHere = (host: string) =>
  isIP(host) !== 0 || /^(?:|localhost|.+\.localhost|127[\d.]*)$/i.test(host) || host === hostname();
const absent = (host: string) =>
  Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), { code: 'ENOTFOUND', hostname: host });
/** The services that tell machines in a cloud who they are. */
const METADATA = /^(?:169\.254\.|fd00:ec2:|100\.100\.100\.200$)/i;

type Loose = (...given: unknown[]) => unknown;

const { lookup } = dns;
const promised = dns.promises.lookup as Loose;
const connect = Reflect.get(Socket.prototype, 'connect') as Loose;
Object.assign(dns, {
  lookup(host: string, ...rest: unknown[]) {
    if (ofHere(host ?? '')) return (lookup as unknown as Loose)(host, ...rest);
    const done = rest.at(-1) as (error: Error) => void;
    process.nextTick(() => done(absent(host)));
    return {};
  },
});
Object.assign(dns.promises, {
  lookup: (host: string, ...rest: unknown[]) =>
    ofHere(host) ? promised(host, ...rest) : Promise.reject(absent(host)),
});
Object.assign(Socket.prototype, {
  connect(this: Socket, ...given: unknown[]) {
    const [first] = given.flat() as [{ readonly host?: unknown } | undefined];
    const host = typeof first === 'object' ? first.host : given[1];
    if (!METADATA.test(String(host))) return connect.apply(this, given);
    const error = Object.assign(new Error(`connect EHOSTUNREACH ${String(host)}`), {
      code: 'EHOSTUNREACH',
    });
    return this.destroy(error);
  },
});
syncBuiltinESMExports();
