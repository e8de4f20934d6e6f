import { randomUUID } from 'node:crypto';
import { type Cancellation, hasCode, invalidRequest } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { isNameOfRoot } from '../../vault/index.ts';
import { asFailure } from '../calls/as-failure.ts';
import type { CallHeaders } from '../calls/call-headers.ts';
import type { CallRunner } from '../calls/call-runner.ts';
import type { CallScope } from '../calls/call-scope.ts';
import { noteHeaders } from '../calls/response-notes.ts';
import type { SnapshotControls } from '../calls/snapshot-controls.ts';
import { consoleFolder } from '../console-folder.ts';
import { refuseFolder, requireAccess, requireReadable } from './access.ts';
import { approvedReply, requestApproval } from './approvals.ts';
import { Base64Paths } from './base64-paths.ts';
import { batchReadRoute } from './batch-read.ts';
import { consoleRoutes, TO_CONSOLE } from './console/console.ts';
import { consoleCaller } from './console/session-cookie.ts';
import { ofPage } from './cors.ts';
import { estRoutes } from './devices/est.ts';
import { scepRoutes } from './devices/scep.ts';
import {
  envelopeResponse,
  isWrappable,
  responseOf,
  withState,
  wrappedResponse,
} from './envelope.ts';
import {
  allowanceHeaders,
  noPath,
  noRoute,
  type Refusal,
  refusalOf,
  unsupported,
} from './failure.ts';
import { needlessHeader, refuseUnread } from './fields/unread-fields.ts';
import { warningHeaders, withAllWarnings, withWarnings } from './fields/warnings.ts';
import { callerOf, namespaceHeader, stateHeader } from './headers.ts';
import { type DirectRoute, HttpCall, type HttpCallDeps } from './http-call.ts';
import {
  HttpFault,
  type HttpRequest,
  type HttpResponder,
  type HttpResponse,
  onlyHeader,
  type RequestHead,
} from './message.ts';
import { isOfCluster, isOpen } from './open-paths.ts';
import { redirectOf, toOtherCluster } from './redirect.ts';
import {
  METHODS,
  pathOf,
  RequestContent,
  readTarget,
  type Target,
  withoutEmptySegments,
} from './request.ts';
import {
  type FoundRoute,
  type Mounted,
  type Reply,
  type Route,
  RouteTable,
  route,
} from './route.ts';
import { signInRoutes } from './sign-in/sign-in.ts';
import { Catalogue } from './spec/catalogue.ts';
import { allRoutes } from './vault-api/all-routes.ts';
import { externalHelp } from './vault-api/external-mounts.ts';
import { mountTypeAt } from './vault-api/mount-type.ts';
import type { NodeFacts } from './vault-api/seal.ts';
import { asJwt } from './vault-api/wrapping.ts';

export interface HttpDeps {
  readonly runner: CallRunner;
  readonly facts: () => NodeFacts & { readonly clusterId: string };
  /** The revision that this node has applied. Without it, each response has the revision at which it was made. */
  readonly revision?: (() => number) | undefined;
  /**
   * Waits until this process knows every mount and namespace that exists now. Another node, or another process of this
   * one, may have just created the one in the path.
   */
  readonly catchUp?: ((signal: Cancellation) => Promise<void>) | undefined;
  readonly isGrpcMethod: (path: string) => boolean;
  readonly snapshots?: SnapshotControls;
  readonly streamRoutes: readonly DirectRoute[];
  /** The open streams, so that a stopping node can end them. */
  readonly streams: Set<CallScope>;
  /** The folder with the console's files; by default, where the build puts them. */
  readonly consoleFolder?: URL | undefined;
}

type AnyRoute = Route | DirectRoute;

interface Origin extends Pick<HttpCallDeps, 'requestId' | 'gone'> {
  readonly peer: string;
  readonly mayBeGone: Cancellation;
}

/** Headers that a response gets, whether the request succeeds or fails. */
interface AddedHeaders {
  headers: HttpResponse['headers'] | undefined;
  notes: CallScope['notes'];
}

/** The vault over HTTP, in the form of HashiCorp Vault's API, version 1. */
export class HttpDispatcher implements HttpResponder {
  /** Every route, in the order in which they are tried. */
  readonly routes: readonly AnyRoute[];
  readonly #deps: HttpDeps;
  readonly #routes: RouteTable<AnyRoute>;
  readonly #catalogue: Catalogue;
  readonly #base64Paths: Base64Paths;
  /** Paths whose routes read the body while it arrives. */
  readonly #streamed: readonly RegExp[];
  /** The cluster's id is cached, because it never changes and reading the node's facts is expensive. */
  #clusterId: string | undefined;

  constructor(deps: HttpDeps) {
    const { vault, clock } = deps.runner.parts;
    const routes = allRoutes(vault.operations, deps.facts, () => clock.wallMs());
    this.#deps = deps;
    this.#streamed = deps.streamRoutes
      .filter(({ verb }) => verb === 'write')
      .map(({ template }) => new RegExp(`^/v1/${template}/?(?:\\?.*)?$`));
    this.#base64Paths = new Base64Paths(vault.operations.values());
    this.#catalogue = new Catalogue(routes, vault.operations);
    this.routes = [
      ...consoleRoutes(
        signInRoutes,
        deps.consoleFolder ?? consoleFolder,
        deps.facts,
        deps.snapshots,
      ),
      ...estRoutes,
      ...scepRoutes,
      ...deps.streamRoutes,
      batchReadRoute((request, peer, gone) => this.answer(request, peer, gone)),
      this.#catalogue.route,
      ...routes,
    ];
    this.#routes = new RouteTable(this.routes);
  }

  get unfinished(): HttpResponder['unfinished'] {
    return this.#deps.runner.unfinished;
  }

  readonly readsAsItComes = ({ method, target }: RequestHead): boolean =>
    (method === 'POST' || method === 'PUT') && this.#streamed.some((regExp) => regExp.test(target));

  async answer(
    request: HttpRequest,
    peer: string,
    gone: Cancellation,
    mayBeGone = gone,
  ): Promise<HttpResponse> {
    const requestId = randomUUID();
    const added: AddedHeaders = { headers: undefined, notes: undefined };
    try {
      if (request.headers.has('origin')) {
        const page = ofPage(request, this.#deps.runner.parts.vault);
        if (page.answer !== undefined) return page.answer;
        added.headers = page.headers;
      }
      const from = { requestId, peer, gone, mayBeGone };
      return withHeaders(await this.#dispatch(request, from, added), added);
    } catch (error) {
      return withHeaders(this.#failed(error, request, { requestId, peer }), added);
    }
  }

  /** Returns the response to a request that is not valid HTTP. */
  fault(fault: HttpFault): HttpResponse {
    return responseOf(refusalOf(fault, ''));
  }

  /** Every request takes these steps: read it, find its route, and let the route answer it. */
  async #dispatch(
    request: HttpRequest,
    { requestId, peer, gone, mayBeGone }: Origin,
    added: AddedHeaders,
  ): Promise<HttpResponse> {
    const { runner, facts, streams } = this.#deps;
    runner.refuseWhenStopping();
    const sent = this.#base64Paths.plain(request.target, (path) => this.#mountedAt(request, path));
    const cleaned = withoutEmptySegments(sent);
    if (cleaned !== undefined) return { status: 307, headers: { location: cleaned } };
    const target = readTarget(sent);
    const content = new RequestContent(request, target.query);
    if (content.verb === 'options') return { status: 204, headers: { allow: METHODS } };
    const named = callerOf(request, peer, requestId, runner.parts);
    const sender = consoleCaller(request, target.path, named, runner.parts.clock);
    const { location, found } = await this.#whereIs(target, content, sender, gone);
    if (location.movedTo !== undefined) return toOtherCluster(request, location.movedTo);
    if (found === undefined && !target.isOfApi) return this.#greeting(request);
    if (
      location.namespace !== '' &&
      !isNameOfRoot(location.namespace) &&
      isOfCluster(location.path)
    )
      throw new HttpFault(400, 'operation unavailable in namespaces');
    const direct = found !== undefined && 'respond' in found.route ? found.route : undefined;
    const redirect = redirectOf({ request, content, location }, direct?.isOfLeader === true, facts);
    if (redirect !== undefined) return redirect;
    const call = new HttpCall({
      request,
      requestId,
      content,
      isFolder: target.isFolder,
      location,
      route: found?.route,
      caller: inNamespace(sender, location.namespace),
      runner,
      streams: direct?.isStream === true ? streams : undefined,
      gone: direct?.awaitsEvents === true ? mayBeGone : gone,
    });
    try {
      const refusal = await this.#refusalOf(call, found);
      if (refusal !== undefined || found === undefined)
        return responseOf(refusal ?? noRoute(location.path));
      call.path = found.path;
      if (call.hasLongBody) await call.nextSlice();
      if ('respond' in found.route) return call.sending(await found.route.respond(call));
      return await this.#respond(call, await run(call, found.route));
    } catch (error) {
      // A cancelled call can fail in many ways. Only the reason for the cancellation counts.
      const failure: unknown = call.signal.aborted ? call.signal.reason : error;
      if (hasCode(failure, 'mount.not-found', 'auth.permission-denied')) requireLookedUp(location);
      return this.#failed(failure, request, { requestId, peer }, call.isHarmlessToRepeat);
    } finally {
      call.end();
      added.notes = call.scope.notes;
      const allowance = runner.parts.vault.allowanceOf(call.signal);
      if (allowance !== undefined)
        added.headers = { ...added.headers, ...allowanceHeaders(allowance) };
    }
  }

  /** The mount at exactly this path. */
  #mountedAt(request: HttpRequest, path: string): Mounted | undefined {
    const [namespace = ''] = request.headers.get('x-vault-namespace') ?? [];
    const location = this.#deps.runner.parts.vault.locationOf(namespace, path);
    return location.mounted?.mount === location.path ? location.mounted : undefined;
  }

  /** The namespace and mount of the path, as far as this node knows. */
  #locate({ namespace }: CallHeaders, { path, isOfApi }: Target): HttpCallDeps['location'] {
    return isOfApi
      ? this.#deps.runner.parts.vault.locationOf(namespace, path)
      : { namespace, path, mounted: undefined };
  }

  /** Finds the route of a request. If there is none, this process first catches up, because it may be behind. */
  async #whereIs(target: Target, content: RequestContent, sender: CallHeaders, gone: Cancellation) {
    const look = () => {
      const location = this.#locate(sender, target);
      return {
        location,
        found: this.#find(content, location) ?? this.#findLogin(content, location, sender),
      };
    };
    const first = look();
    const { catchUp } = this.#deps;
    if (catchUp === undefined || !target.isOfApi || isKnown(first)) return first;
    // If catching up fails, such as without a leader, this process answers from the state that it has.
    await catchUp(gone).catch(() => undefined);
    return look();
  }

  #find({ verb }: RequestContent, { path, mounted }: HttpCallDeps['location']) {
    if (verb === 'options') return undefined;
    if (verb !== 'help') return this.#routes.find(verb, path, mounted);
    const help = route('read', path, (c) =>
      mounted?.external === undefined
        ? this.#catalogue.help(path, mounted, c)
        : externalHelp(c, mounted, path),
    );
    return { route: help, path: {} };
  }

  /**
   * A login that the mounted auth method doesn't offer gets the response of a path without any. So a caller without a valid
   * token doesn't learn what is mounted.
   */
  #findLogin(
    { verb }: RequestContent,
    { path, mounted }: HttpCallDeps['location'],
    caller: CallHeaders,
  ) {
    const isLogin =
      mounted !== undefined &&
      path.startsWith('auth/') &&
      (isOpen(path) || /\/reset\/[^/]+$/.test(path));
    if (!isLogin || verb === 'options' || verb === 'help') return undefined;
    if (this.#deps.runner.parts.vault.knows(caller.token ?? '')) return undefined;
    return this.#routes.find(verb, path, undefined);
  }

  /** Why a request is refused before its route sees it. @throws StrongroomError, HttpFault */
  async #refusalOf(
    call: HttpCall,
    found: FoundRoute<AnyRoute> | undefined,
  ): Promise<Refusal | undefined> {
    const { request, content, location, isFolder, runner } = call.parts;
    const { path, mounted } = location;
    const { verb, hasBody } = content;
    // Any valid token may read the help of a path.
    if (verb === 'help' && !runner.parts.vault.knows(call.token ?? '')) await requireAccess(call);
    const route = found?.route ?? {};
    if (isFolder && hasBody && !('respond' in route)) await refuseFolder(call);
    // A streaming route doesn't support HEAD, because it can't answer without producing its body.
    const isHeadAlone = request.method === 'HEAD' && 'isStream' in route && route.isStream === true;
    if (found === undefined || isHeadAlone) {
      if (!call.isOpen) await requireAccess(call);
      requireLookedUp(location);
      return this.#missing(path, mounted);
    }
    // A policy that requires wrapping is satisfied by the header alone.
    if (call.wrapMs !== undefined && 'respond' in found.route && found.route.wraps !== true)
      throw new HttpFault(400, 'the response of this path cannot be wrapped');
    if (hasBody && request.body.length > 0) await requireReadable(call);
    if ('isHint' in route && route.isHint === true && mounted === undefined) {
      await requireAccess(call);
      requireLookedUp(location);
      return noRoute(path);
    }
    // A KV path with a final "/" is ambiguous, because a secret may have the same name as the folder.
    const isSecret = mounted !== undefined || path.startsWith('cubbyhole/');
    if (isFolder && verb === 'delete' && isSecret && found.path['path'] !== undefined)
      await refuseFolder(call);
    return undefined;
  }

  /** Puts a route's reply into the form of all answers of the API. */
  async #respond(call: HttpCall, routeReply: Reply | undefined): Promise<HttpResponse> {
    const { request, requestId, content, location } = call.parts;
    const { headerWarnings, warnings } = routeReply ?? {};
    const reply = headerWarnings !== undefined && warnings === undefined ? undefined : routeReply;
    let response: HttpResponse;
    if (reply?.approved !== undefined) {
      const { vault } = this.#deps.runner.parts;
      const approved = await approvedReply(reply.approved, { vault, routes: this.#routes });
      response = envelopeResponse(approved.reply, approved.verb, requestId);
    } else {
      const warned = call.isFromGoLibrary
        ? withAllWarnings(reply, call, headerWarnings)
        : reply && withWarnings(reply, call);
      // As in Vault, responses of paths that need no token have no `mount_type`.
      const mountType = call.isOpen ? '' : mountTypeAt(location.path, location.mounted);
      response = envelopeResponse(warned, content.verb, requestId, mountType);
      if (warned !== undefined && call.wrapMs !== undefined)
        response = await this.#wrapped(call, call.wrapMs, warned, response);
    }
    const added = namespaceHeader(request);
    if (request.headers.has('x-strongroom-needless-fields'))
      Object.assign(added, needlessHeader(call.parts.route, call.fields));
    if (reply === undefined || headerWarnings !== undefined)
      Object.assign(added, warningHeaders(call, headerWarnings));
    return withState(response, call.revision > 0 ? this.#stateAt(call.revision) : '', added);
  }

  async #wrapped(
    call: HttpCall,
    ttlMs: number,
    reply: Reply,
    plain: HttpResponse,
  ): Promise<HttpResponse> {
    if (reply.raw !== undefined)
      throw new HttpFault(400, 'a response that is not JSON cannot be wrapped');
    if (!isWrappable(reply, plain, call.isOpen)) return plain;
    const { caller, location, content } = call.parts;
    // As in Vault, the path of a list ends with "/", so that the recipient can distinguish it from a read.
    const path = content.verb === 'list' ? `${location.path}/` : location.path;
    // After a login, the only token is the one in the response.
    const owner = { ...caller, token: caller.token ?? reply.auth?.client_token };
    return await wrappedResponse(
      reply,
      plain,
      { ttlMs, path },
      (payload) => call.invoke('wrapping.wrap', payload, owner),
      (info) => this.#formed(info, call),
    );
  }

  /**
   * Converts a wrapping token to a signed JWT if the client requests that. Data that a client has wrapped itself is
   * never signed, because it would look like a response.
   */
  #formed(info: http.WrapInfo, { parts }: HttpCall): http.WrapInfo {
    const isSigned = onlyHeader(parts.request, 'x-vault-wrap-format')?.toLowerCase() === 'jwt';
    if (!isSigned || parts.location.path === 'sys/wrapping/wrap') return info;
    const { facts, runner } = this.#deps;
    const { vault } = runner.parts;
    return asJwt(info, facts().leaderAddress ?? '', (claims) => vault.signWrapped(claims));
  }

  /**
   * Returns the `X-Vault-Index` header with the revision that this node has applied, which includes everything in the
   * answer. Writes that were committed together get the same header, so its keyed hash is computed only once.
   */
  #stateAt(revision: number): string {
    const { facts, runner, revision: applied } = this.#deps;
    this.#clusterId ??= facts().clusterId;
    return stateHeader(this.#clusterId, Math.max(revision, applied?.() ?? 0), runner.parts.vault);
  }

  #missing(path: string, mounted: Mounted | undefined): Refusal {
    if (this.#routes.knows(path, mounted))
      return { status: 405, body: { errors: isOpen(path) ? [] : [unsupported('operation')] } };
    return noPath(path, mounted);
  }

  /** Explains what this server is to people who open its root URL in a browser. */
  #greeting({ target, headers: sent }: HttpRequest): HttpResponse {
    const isBrowser =
      sent.get('accept')?.some((accepted) => accepted.includes('text/html')) === true;
    if (target === '/' && isBrowser) return TO_CONSOLE;
    const isGrpc = this.#deps.isGrpcMethod(target);
    const sentence = isGrpc
      ? 'This is a gRPC method: send application/grpc'
      : 'This is a Strongroom node: its HTTP API begins with /v1/';
    const headers = this.#deps.runner.parts.vault.pageHeaders() ?? {};
    return responseOf({ status: isGrpc ? 415 : 404, body: { errors: [sentence] }, headers });
  }

  #failed(
    error: unknown,
    request: HttpRequest,
    { requestId, peer }: Pick<Origin, 'requestId' | 'peer'>,
    isHarmless = false,
  ): HttpResponse {
    const { runner } = this.#deps;
    const { method, target, headers } = request;
    if (!(error instanceof HttpFault)) {
      const failure = asFailure(error, runner.parts.log, requestId);
      return responseOf(refusalOf(failure, pathOf(target), method, isHarmless));
    }
    // Malformed requests are recorded in the audit log, as with gRPC.
    const token = headers.get('x-vault-token')?.[0];
    const caller = { token, namespace: '', correlationId: requestId, remoteAddress: peer };
    runner.recordRefusal('http', caller, invalidRequest(error.message));
    return responseOf(refusalOf(error, ''));
  }
}

/** Whether this process was closed, so that the route, the mount and the namespace are only guessed from the path. */
function isGuessed({ closedBy, path }: HttpCallDeps['location']): boolean {
  return closedBy !== undefined && !path.startsWith('sys/');
}

/** A process that could not look for the mount must not call it missing or forbidden, even if the node is open now. */
function requireLookedUp(location: HttpCallDeps['location']): void {
  if (isGuessed(location)) throw location.closedBy;
}

/** Whether there is a route, and the mount that it is for. */
function isKnown({
  location,
  found,
}: {
  readonly location: HttpCallDeps['location'];
  readonly found: FoundRoute<AnyRoute> | undefined;
}): boolean {
  if (found === undefined || isGuessed(location)) return false;
  return (
    location.mounted !== undefined || !('isHint' in found.route && found.route.isHint === true)
  );
}

/** Runs a route, and checks the caller's access before any failure is reported. @throws StrongroomError, HttpFault */
async function run(call: HttpCall, found: Route): Promise<Reply | undefined> {
  // Assigned directly, V8 would allocate it in the old generation, where it keeps the request alive.
  const checkFields = () => refuseUnread(found, call.fields, call.path);
  call.checkFields = checkFields;
  try {
    const reply = await found.handle(call);
    call.finishFields();
    return reply;
  } catch (error) {
    if (call.unapproved !== undefined) return await requestApproval(call, call.unapproved);
    // A caller without access gets "permission denied", and not the reason why the request failed.
    if (!call.isAccessChecked && !call.isOpen) await requireAccess(call);
    throw error;
  }
}

function inNamespace(caller: CallHeaders, namespace: string): CallHeaders {
  return caller.namespace === namespace ? caller : { ...caller, namespace };
}

function withHeaders(response: HttpResponse, { headers, notes }: AddedHeaders): HttpResponse {
  if (headers === undefined && notes === undefined) return response;
  const noted = notes && noteHeaders(notes, response.headers);
  return { ...response, headers: { ...response.headers, ...headers, ...noted } };
}
