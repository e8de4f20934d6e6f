import { type ClientRequest, Agent as PlainAgent, type RequestOptions, request } from 'node:http';
import {
  Agent as SecureAgent,
  type RequestOptions as SecureOptions,
  request as secureRequest,
} from 'node:https';
import { connect, type LookupFunction, type Socket } from 'node:net';
import * as tls from 'node:tls';
import { Networks, RecentCache, serverNameOf } from '../../../lib/index.ts';
import { connectThroughProxy, egressAgent } from '../../../outbound/egress/index.ts';
import { type LimitedReach, outsideReach } from '../../../outbound/reach/index.ts';
import type { BrokerOptions } from '../broker.ts';
import { CONNECT_MS, SERVER_CONNECTIONS_MAX, SERVER_KEEP_ALIVE_MS } from './limits.ts';
import { authorityOf, type Origin } from './request-address.ts';

/** Limit for the connection pools of services that have their own CA certificates. */
const AGENTS_MAX = 200;
const ORIGINS_MAX = 1_000;

interface Agents {
  readonly plain: PlainAgent;
  readonly secure: SecureAgent;
  /** Returns the TLS context, built once and on demand, because hundreds of certificates take a while to parse. */
  readonly context: () => tls.SecureContext;
}

/** How the broker reaches a server. */
export interface Reach {
  /** Whether a service names this exact host, which may then have any address. Others must not be local. */
  readonly isNamed: boolean;
  /** CA certificates (PEM) that are trusted besides the usual ones. */
  readonly caCert: string;
}

/** The broker's outgoing connections, which are pooled. */
export class OutsideServers {
  readonly #extraCa: string;
  readonly #lookup: LookupFunction | undefined;
  readonly #outside: LimitedReach;
  /** Connection pools. A pool is only shared by requests that verify the server in the same way. */
  readonly #agents = new Map<string, Agents>();
  readonly #proxies = new RecentCache<string, Promise<PlainAgent | undefined>>({
    sizeMax: ORIGINS_MAX,
  });

  constructor({ extraCa = '', allowAddresses, lookup }: BrokerOptions) {
    this.#extraCa = extraCa;
    this.#lookup = lookup;
    this.#outside = outsideReach(allowAddresses ?? new Networks([]), lookup);
  }

  /** @throws Error with the code `EPERM` for an address of this machine. */
  async request(origin: Origin, reach: Reach, options: RequestOptions): Promise<ClientRequest> {
    // An IP address skips the DNS lookup, which checks the others, so it is checked here.
    if (!reach.isNamed) this.#outside.to(origin.host);
    const { isSecure, host, port } = origin;
    const to = { ...options, host: bare(host), port };
    const agents = this.#agentsFor(reach);
    if (!isSecure) return request({ ...to, agent: agents.plain });
    const secure: SecureOptions & Pick<tls.ConnectionOptions, 'secureContext'> = {
      ...to,
      // Without the protocol, the agent for a proxy doesn't find its pooled connections.
      protocol: 'https:',
      agent: (await this.#proxyFor(origin)) ?? agents.secure,
      servername: serverNameOf(host),
      secureContext: agents.context(),
    };
    return secureRequest(secure);
  }

  /** Opens a plain TCP connection. */
  async connect(origin: Origin, reach: Pick<Reach, 'isNamed'>): Promise<Socket> {
    // An IP address skips the DNS lookup, which checks the others, so it is checked here.
    if (!reach.isNamed) this.#outside.to(origin.host);
    const url = new URL(`https://${authorityOf(origin)}`);
    const proxied = await connectThroughProxy(url, AbortSignal.timeout(CONNECT_MS));
    return proxied ?? (await this.connectStraight(origin, reach));
  }

  /** Opens a TCP connection that bypasses the proxy, which only handles web traffic. */
  async connectStraight(
    origin: Pick<Origin, 'host' | 'port'>,
    reach: Pick<Reach, 'isNamed'>,
  ): Promise<Socket> {
    const lookup = this.#lookupFor(reach.isNamed);
    const { host, port } = origin;
    return await new Promise((resolve, reject) => {
      const socket = connect({
        host: bare(host),
        port,
        noDelay: true,
        allowHalfOpen: true,
        ...(lookup && { lookup }),
      });
      socket.setTimeout(CONNECT_MS, () => socket.destroy(timedOut()));
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.setTimeout(0);
        socket.off('error', reject);
        resolve(socket);
      });
    });
  }

  /** The TLS context that trusts the usual CAs. */
  usualContext(): tls.SecureContext {
    return this.#agentsFor({ isNamed: true, caCert: '' }).context();
  }

  close(): void {
    for (const { plain, secure } of this.#agents.values()) {
      plain.destroy();
      secure.destroy();
    }
  }

  #lookupFor(isNamed: boolean): LookupFunction | undefined {
    return isNamed ? this.#lookup : this.#outside.lookup;
  }

  #proxyFor(origin: Origin): Promise<PlainAgent | undefined> {
    const authority = authorityOf(origin);
    const known = this.#proxies.get(authority);
    if (known !== undefined) return known;
    const options = { keepAlive: true, maxSockets: SERVER_CONNECTIONS_MAX };
    const agent = egressAgent(new URL(`https://${authority}`), options);
    this.#proxies.set(authority, agent);
    return agent;
  }

  #agentsFor({ isNamed, caCert }: Reach): Agents {
    const key = `${isNamed} ${caCert}`;
    const known = this.#agents.get(key);
    if (known !== undefined) return known;
    const lookup = this.#lookupFor(isNamed);
    const options = {
      keepAlive: true,
      timeout: SERVER_KEEP_ALIVE_MS,
      maxSockets: SERVER_CONNECTIONS_MAX,
      ...(lookup && { lookup }),
    };
    const own = [this.#extraCa, caCert].filter((text) => text !== '');
    let context: tls.SecureContext | undefined;
    const agents = {
      plain: new PlainAgent(options),
      secure: new SecureAgent(options),
      context: () =>
        (context ??= tls.createSecureContext({ ca: [...defaultCertificates(), ...own] })),
    };
    this.#agents.set(key, agents);
    const [oldest = key] = this.#agents.keys();
    // The dropped pool's connections close by themselves when they are idle.
    if (this.#agents.size > AGENTS_MAX) this.#agents.delete(oldest);
    return agents;
  }
}

let usual: readonly string[] | undefined;

/** Returns the CA certificates of the system and of Node. Reading them takes a while. */
function defaultCertificates(): readonly string[] {
  usual ??= [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])];
  return usual;
}

function bare(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}

function timedOut(): Error {
  return Object.assign(new Error('The server does not respond'), { code: 'ETIMEDOUT' });
}
