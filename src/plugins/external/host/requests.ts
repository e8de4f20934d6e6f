import { hex, jsonObjectIn, StrongroomError, sha256, utf8Bytes } from '../../../lib/index.ts';
import {
  type IssuedLease,
  type LeaseContext,
  leaseCreated,
  type ProcedureContext,
  pluginError,
} from '../../../vault/index.ts';
import { isAmongPaths } from '../../../vault/records/index.ts';
import type { OpenRequest, PluginRequest, PluginResponse, Verb } from '../mount-messages.ts';
import { isOfPlugin, isOutage } from '../plugin-failure.ts';
import {
  type Backend,
  type MountHost,
  type Request,
  type Response,
  requirePlain,
  unsupported,
} from './backend.ts';
import { openRequestOf, requestOf } from './plugin-request.ts';
import { instantOf, msOf, nsOf } from './wire.ts';

/** A longer response isn't stored for a retry. */
const RETRIED_BYTES_MAX = 8192;
const LEASE_BYTES_MAX = 256 * 1024;

/** What a lease stores. The plug-in gets all of it back to renew or revoke the secret. */
interface Secret {
  readonly path: string;
  /** The data of the response. */
  readonly json: string;
  readonly internalJson: string;
  readonly issuedAtMs: number;
  readonly ttlMs: number;
}

/** Passes requests on to secrets engines and auth methods, and puts the secrets of engines under our leases. */
export class Requests {
  readonly #host: MountHost;

  constructor(host: MountHost) {
    this.#host = host;
  }

  async handle(c: ProcedureContext, verb: Verb, sent: PluginRequest): Promise<PluginResponse> {
    const { mount, caller } = c;
    const request = {
      ...requestOf(verb, sent, c.remoteAddress),
      // Tells tokens apart, but differs for each mount and opens nothing.
      tokenId: hex(sha256(utf8Bytes(hex(mount.uuid) + caller.hash))),
      displayName: caller.record.displayName,
      entityId: caller.record.entityId ?? '',
    };
    return await this.#host.withMount(mount, c.signal, async (backend) => {
      const needsSudo = backend.needsSudo(request.path);
      const exists = verb !== 'write' || (await backend.exists(request));
      if (needsSudo || verb === 'write') c.requireAllowed({ exists, needsSudo });
      const response = await backend.handle(exists ? request : { ...request, operation: 'create' });
      const secret = secretIn(response, request.path, c.nowMs);
      if (secret === undefined || response === undefined) return plain(response);
      const undo = () => backend.handle(aboutLease('revoke', secret));
      let answer: PluginResponse;
      try {
        if (verb === 'help' || mount.path.startsWith('auth/')) throw unsupported('a lease here');
        if (JSON.stringify(secret).length > LEASE_BYTES_MAX)
          throw unsupported('a very long secret');
        answer = plain(response);
        c.admitLease();
      } catch (error) {
        await undo().catch(() => {});
        throw error;
      }
      const lifetime = response.leased?.lifetime;
      const grant = {
        kind: 'secret',
        path: request.path.replace(/\/$/, '') || 'secret',
        data: secret,
        ttlMs: secret.ttlMs,
        maxTtlMs: msOf(lifetime?.maxTtl),
        renewable: lifetime?.isRenewable === true,
        isLong: JSON.stringify(answer).length > RETRIED_BYTES_MAX,
      };
      return await leaseCreated(c, grant, answer, undo);
    });
  }

  /** Handles a request without a token. */
  async open(c: ProcedureContext, sent: OpenRequest): Promise<PluginResponse> {
    const request = openRequestOf(sent, c.remoteAddress);
    const requireOpen = (isOpen: boolean) => {
      if (!isOpen)
        throw new StrongroomError('auth.permission-denied', 'permission denied', {
          details: { because: 'no-token' },
        });
    };
    requireOpen(isAmongPaths(c.mount.plugin?.openPaths ?? [], request.path));
    return await this.#host.withMount(c.mount, c.signal, async (backend) => {
      requireOpen(backend.isOpen(request.path));
      const response = await backend.handle(request);
      const secret = secretIn(response, request.path, c.nowMs);
      if (secret === undefined) return plain(response);
      await backend.handle(aboutLease('revoke', secret)).catch(() => {});
      throw unsupported('a lease for a caller without a token');
    });
  }

  async revoke(c: LeaseContext, { id, data }: IssuedLease): Promise<void> {
    try {
      await this.#duty(c, (backend) => backend.handle(aboutLease('revoke', data as Secret, id)));
    } catch (error) {
      // The reason is logged and stored, so it can't be the plug-in's own text.
      if (isOfPlugin(error))
        throw pluginError('plugin.refused', 'The plug-in refused to revoke it');
      if (!isOutage(error)) throw error;
      throw new StrongroomError('account.server-unreachable', (error as Error).message);
    }
  }

  async renew(c: LeaseContext, { id, data, endsAtMs }: IssuedLease, incrementMs: number) {
    const secret = data as Secret;
    const request = aboutLease('renew', secret, id, Math.min(incrementMs, endsAtMs - c.nowMs));
    const response = await this.#duty(c, (backend) => backend.handle(request));
    if (response?.leased === undefined)
      throw pluginError('plugin.refused', 'The plug-in did not renew the lease');
    const { internalJson, lifetime } = response.leased;
    requirePlain(response);
    const ttlMs = msOf(lifetime?.ttl);
    const renewed = { ...secret, internalJson, json: response.json || secret.json };
    if (JSON.stringify(renewed).length > LEASE_BYTES_MAX) throw unsupported('a very long secret');
    const maxTtlMs = msOf(lifetime?.maxTtl);
    return {
      data: renewed,
      ttlMs,
      responseJson: response.json,
      isLong: response.json.length > RETRIED_BYTES_MAX,
      endsAtMs: maxTtlMs === 0 ? endsAtMs : secret.issuedAtMs + maxTtlMs,
    };
  }

  /** Lets a plug-in do its periodic work. This also starts it on a new leader. */
  async tick(c: LeaseContext): Promise<void> {
    const request = { operation: 'rollback', path: '' };
    // The host reports a plug-in that doesn't run. Other errors aren't retried, because the next tick comes soon.
    await this.#duty(c, (backend) => backend.handle(request)).catch(() => {});
  }

  #duty<T>(c: LeaseContext, work: (backend: Backend) => Promise<T>): Promise<T> {
    return this.#host.withMount(this.#host.currentMount(c.mount), c.signal, work);
  }
}

/** The secret of a response. One without internal data has nothing to revoke, and its TTL only says when to read again. */
function secretIn(
  response: Response | undefined,
  path: string,
  issuedAtMs: number,
): Secret | undefined {
  if (response?.leased === undefined) return undefined;
  const { internalJson, lifetime } = response.leased;
  if (Object.keys(jsonObjectIn(internalJson) ?? {}).length === 0) return undefined;
  return { path, json: response.json, internalJson, issuedAtMs, ttlMs: msOf(lifetime?.ttl) };
}

function plain(response: Response | undefined): PluginResponse {
  if (response === undefined) return {};
  requirePlain(response);
  if (response.login !== undefined) throw unsupported('a token outside a login');
  const { json: data, warnings, leased } = response;
  return { data, warnings, leaseTtlMs: msOf(leased?.lifetime?.ttl) };
}

function aboutLease(operation: string, secret: Secret, leaseId = '', incrementMs = 0): Request {
  const { path, json, internalJson, issuedAtMs, ttlMs } = secret;
  const lifetime = {
    ttl: nsOf(ttlMs),
    isRenewable: true,
    increment: nsOf(incrementMs),
    issued: instantOf(issuedAtMs),
  };
  return { operation, path, json: json || '{}', leased: { lifetime, internalJson, leaseId } };
}
