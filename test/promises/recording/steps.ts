import type { StrongroomClient } from '../../../src/client/index.ts';
import type { Payload } from '../../../src/lib/index.ts';
import type { RunOne } from '../in-process.ts';

/** One request of an old program. In its texts, `{name}` is a value that an earlier step has kept. */
export type Step = StepOptions &
  (
    | { readonly command: string }
    | { readonly http: string; readonly body?: unknown }
    | { readonly call: string; readonly request: Payload }
  );

interface StepOptions {
  /** Standard input of a command. */
  readonly input?: string;
  /** Fields of the answer that later steps use, such as `{ reader: 'auth.client_token' }`. */
  readonly keep?: Readonly<Record<string, string>>;
  /** The name of a kept token. Default: the root token. */
  readonly token?: string;
  /** The step is meant to fail. Others are only recorded if they succeed. */
  readonly isRefused?: boolean;
  /** The answer describes the node or its build, so only its form has to stay the same. */
  readonly ofTheMoment?: boolean;
}

export interface Answer {
  /** The exit status, the HTTP status, or the code of the client's error. */
  readonly status: number | string;
  /** Parsed, if it is JSON. */
  readonly out: unknown;
}

export interface Exchange {
  readonly step: Step;
  readonly answer: Answer;
}

/** The ways in which programs reach a node. */
export interface Ways {
  readonly address: string;
  /** For HTTP requests. Default: `http`. */
  readonly scheme?: 'https';
  readonly runOne: RunOne;
  readonly client: StrongroomClient;
}

export const command = (line: string, more: StepOptions = {}): Step => ({ command: line, ...more });

/** @param line the method and the path below `/v1/`. */
export const http = (line: string, body?: unknown, more: StepOptions = {}): Step => ({
  http: line,
  body,
  ...more,
});

export function nameOf(step: Step): string {
  return 'command' in step ? step.command : 'http' in step ? step.http : step.call;
}

export function hasSucceeded({ status }: Answer): boolean {
  return status === 0 || (Number(status) >= 200 && Number(status) < 300);
}

/** @param kept values by name, including `root` and `folder`. The step adds its own. */
export async function runStep(step: Step, kept: Map<string, string>, ways: Ways): Promise<Answer> {
  const answer = await send(step, kept, ways);
  for (const [name, path] of Object.entries(step.keep ?? {})) {
    const value = path.split('.').reduce((one, key) => (one as Payload | null)?.[key], answer.out);
    if (typeof value === 'string') kept.set(name, value);
  }
  return answer;
}

async function send(step: Step, kept: ReadonlyMap<string, string>, ways: Ways): Promise<Answer> {
  const fill = (text: string) => text.replace(/\{(\w+)\}/g, (all, name) => kept.get(name) ?? all);
  const token = kept.get(step.token ?? 'root') ?? 'unknown';
  if ('command' in step) {
    const { status, text } = await ways.runOne(
      fill(step.command).split(' '),
      fill(step.input ?? ''),
      {
        STRONGROOM_ADDR: ways.address,
        STRONGROOM_FORMAT: 'json',
        STRONGROOM_TOKEN: token,
        VAULT_ADDR: `http://${ways.address}`,
        VAULT_TOKEN: token,
      },
    );
    return { status, out: parsed(text) };
  }
  if ('http' in step) {
    const [method = '', path = ''] = fill(step.http).split(' ');
    const [, wrapTtl] = /#wrap=(\w+)/.exec(path) ?? [];
    const answer = await fetch(`${ways.scheme ?? 'http'}://${ways.address}/v1/${path}`, {
      method,
      redirect: 'manual',
      headers: {
        'x-vault-token': token,
        ...(method === 'PATCH' && { 'content-type': 'application/merge-patch+json' }),
        ...(wrapTtl && { 'x-vault-wrap-ttl': wrapTtl }),
      },
      body:
        JSON.stringify(step.body, (_, one) => (typeof one === 'string' ? fill(one) : one)) ?? null,
    });
    return { status: answer.status, out: parsed(await answer.text()) };
  }
  try {
    const response = await ways.client.call(step.call, withBytes(step.request), { token });
    return { status: 0, out: withoutBytes(response) };
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: string };
    return { status: code ?? 'failed', out: { message } };
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Steps and answers are stored as JSON, which has no bytes. */
export function withoutBytes(message: Payload): Payload {
  const text = JSON.stringify(message, function (this: Payload, key, value: unknown) {
    const raw = this[key];
    return raw instanceof Uint8Array ? { $bytes: Buffer.from(raw).toString('base64') } : value;
  });
  return JSON.parse(text) as Payload;
}

function withBytes(message: Payload): Payload {
  return JSON.parse(JSON.stringify(message), (_, value: { readonly $bytes?: string } | null) =>
    value?.$bytes === undefined ? value : Buffer.from(value.$bytes, 'base64'),
  ) as Payload;
}
