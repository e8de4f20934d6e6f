import {
  addressGroupOfPeer,
  hasCode,
  hex,
  type Random,
  StrongroomError,
} from '../../../../lib/index.ts';
import type { MountRef, ProcedureContext, ReadContext } from '../../../../vault/index.ts';
import type { ReadIn, WriteIn } from '../mount-records.ts';
import type { Allowances } from './allowances.ts';
import { type Directory, type DirectoryRef, openDirectory } from './directory.ts';
import { newNonce, type UsedNonces } from './nonces.ts';
import { AcmeProblem, problemText } from './problem.ts';
import { badNonce, requireAccount, type Sender, senderOf } from './sender.ts';
import { readSignedMessage } from './signed-message.ts';

/** The response to an ACME client. */
export interface AcmeReply {
  /** The HTTP status; 200 by default. */
  readonly status?: number;
  readonly json?: object;
  /** A body of another media type than JSON. */
  readonly text?: { readonly type: string; readonly body: string };
  readonly headers?: Readonly<Record<string, string>>;
}

/** The fields that all ACME operations share. */
export interface AsSent extends DirectoryRef {
  /** The ids of the requested object, from the URL. */
  readonly id: string;
  readonly part: string;
  readonly jws: Uint8Array;
}

/** A message with a verified sender. */
interface SignedRequest {
  readonly directory: Directory;
  readonly sender: Sender;
  readonly url: string;
  readonly id: string;
  readonly part: string;
  readonly nowMs: number;
}

/** A signed ACME request that only reads, so any node can answer it. */
export interface AcmeReadRequest extends SignedRequest {
  readonly at: ReadContext & ReadIn;
}

/** A signed ACME request that may write, so the leader answers it. */
export interface AcmeRequest extends SignedRequest {
  readonly mount: MountRef;
  readonly random: Random;
  readonly allowances: Allowances;
  /** Identifies the mount in rate limits. */
  readonly place: string;
  /** The group of addresses that share a rate limit. */
  readonly address: string;
  /** The procedure's context, for work that needs more than a transaction, such as signing. */
  readonly procedure: ProcedureContext;
  /** Runs a transaction, which fails if the sender's account is no longer valid. */
  transact<T>(run: (at: WriteIn) => T | Promise<T>): Promise<T>;
}

/** The state that the leader holds in memory for ACME clients: used nonces and rate limits. */
export interface Memory {
  readonly usedNonces: UsedNonces;
  readonly allowances: Allowances;
}

type Answer = { status: number; type: string; headers: Record<string, string>; body: string };

/** Verifies and answers a signed ACME request that only reads. `below` is its URL after the directory's. */
export async function handleRead(
  c: ReadContext,
  request: AsSent,
  below: string,
  answer: (request: AcmeReadRequest) => AcmeReply | Promise<AcmeReply>,
): Promise<Answer> {
  return await replyOrProblem(c, async (at) => {
    const directory = openDirectory(c, request);
    at.directory = directory;
    const url = directory.base + below;
    const sender = await senderOf(c, readSignedMessage(request.jws), {
      directory,
      url,
      nowMs: c.nowMs,
    });
    if (sender.fields !== undefined)
      throw new AcmeProblem('malformed', 'Nothing can be changed here: send an empty payload');
    return await answer({ ...request, directory, sender, url, nowMs: c.nowMs, at: c });
  });
}

/** Answers an ACME request that needs no signed message. */
export async function answerAnybody(
  c: ReadContext,
  request: DirectoryRef,
  answer: (directory: Directory) => AcmeReply,
): Promise<Answer> {
  return await replyOrProblem(c, (at) => {
    at.directory = openDirectory(c, request);
    return answer(at.directory);
  });
}

export async function handleRequest(
  c: ProcedureContext,
  input: AsSent,
  { below, memory }: { readonly below: string; readonly memory: Memory },
  answer: (request: AcmeRequest) => Promise<AcmeReply>,
): Promise<Answer> {
  const { mount, nowMs, random } = c;
  return await replyOrProblem(c, async (at) => {
    const message = readSignedMessage(input.jws);
    const { result } = await c.transact(async (storage) => {
      const directory = openDirectory({ storage, mount }, input);
      at.directory = directory;
      const url = directory.base + below;
      return {
        directory,
        url,
        sender: await senderOf({ storage, mount }, message, { directory, url, nowMs }),
      };
    });
    const { directory, url, sender } = result;
    const { nonce, account } = sender;
    if (!memory.usedNonces.take(nonce.text, nonce.madeAtMs, nowMs)) throw badNonce();
    return await answer({
      directory,
      url,
      sender,
      id: input.id,
      part: input.part,
      nowMs,
      mount,
      random,
      allowances: memory.allowances,
      place: hex(mount.uuid),
      address: addressGroupOfPeer(c.remoteAddress),
      procedure: c,
      async transact(run) {
        const done = await c.transact((storage) => {
          const writing = { storage, mount };
          // The account is checked in each transaction, because it may have been deactivated since the request began.
          if (account !== undefined) requireAccount(writing, directory, account.id);
          return run(writing);
        });
        return done.result;
      },
    });
  });
}

/**
 * Converts errors of the request to ACME problems. Errors of the node itself are thrown, and handled like anywhere
 * else.
 */
async function replyOrProblem(
  { nowMs, random }: Pick<ReadContext, 'nowMs' | 'random'>,
  answer: (at: { directory?: Directory }) => AcmeReply | Promise<AcmeReply>,
): Promise<Answer> {
  const at: { directory?: Directory } = {};
  let reply: AcmeReply;
  try {
    reply = await answer(at);
  } catch (error) {
    const problem = problemOf(error);
    if (problem === undefined) throw error;
    reply = {
      status: problem.document.status,
      text: problemText(problem.document, problem.members),
      headers: problem.headers,
    };
  }
  const { directory } = at;
  const nonce =
    directory === undefined ? {} : { 'replay-nonce': newNonce(directory.nonceKey, nowMs, random) };
  return responseOf(reply, directory, nonce);
}

/** Converts a reply to the response fields of ACME operations. */
export function responseOf(
  reply: AcmeReply,
  directory: Directory | undefined,
  more: Readonly<Record<string, string>> = {},
): Answer {
  const { status = 200, json, text, headers = {} } = reply;
  const { type, body } = text ?? {
    type: 'application/json',
    body: json === undefined ? '' : JSON.stringify(json),
  };
  const index = directory === undefined ? [] : [`<${directory.base}directory>;rel="index"`];
  const links = [...index, ...(headers['link'] === undefined ? [] : [headers['link']])];
  const link = links.length === 0 ? {} : { link: links.join(', ') };
  return { status, type, body, headers: { ...headers, ...link, ...more } };
}

function problemOf(error: unknown): AcmeProblem | undefined {
  if (error instanceof AcmeProblem) return error;
  // A refusal by the role or the issuer becomes an ACME problem, too.
  if (hasCode(error, 'request.invalid') && error instanceof StrongroomError)
    return new AcmeProblem('malformed', error.message);
  return undefined;
}
