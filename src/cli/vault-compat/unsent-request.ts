import { shellWord } from '../../lib/index.ts';
import type { Options } from '../input/options.ts';
import { hclOf, sudoRules } from '../show-policy/show-policy.ts';
import type { Connection } from './flags.ts';

/** A request that is printed instead of being sent. */
export interface Unsent {
  readonly method: string;
  /** The path below "/v1/". */
  readonly path: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  /** The command that prints the caller's token, if the request uses that. The token itself is not printed. */
  readonly tokenCommand: string | undefined;
  readonly body?: string | undefined;
  /** The file with the body, if it is not in `body`. */
  readonly file?: string;
}

export type RequestPrinter = (unsent: Unsent) => Promise<string>;

/** Ends a command whose request is only printed. The message is the text to print. */
export class NotSent extends Error {}

/** Returns how a request is printed, if the user does not want it sent. */
export function requestPrinterOf(options: Options<Connection>): RequestPrinter | undefined {
  if (options.flag('output-curl-string'))
    return (unsent) => Promise.resolve(curlOf(options, unsent));
  return options.flag('output-policy') ? policyOf : undefined;
}

/** Returns a command line with `curl`. It does not contain the stored token. */
function curlOf(options: Options<Connection>, unsent: Unsent): string {
  const { method, url, headers, tokenCommand, body, file } = unsent;
  const named = (flag: Connection, option: string) => {
    const value = options.text(flag);
    return value === undefined ? [] : [option, shellWord(value)];
  };
  const sent = Object.entries(headers).flatMap(([name, value]) =>
    [value].flat().flatMap((item) => {
      if (item === '') return [];
      const isOwn = name === 'x-vault-token' && tokenCommand !== undefined;
      const capitalised = name.replace(/\b[a-z]/g, (first) => first.toUpperCase());
      return [
        '-H',
        isOwn ? `"${capitalised}: $(${tokenCommand})"` : shellWord(`${capitalised}: ${item}`),
      ];
    }),
  );
  return [
    'curl',
    ...(options.flag('tls-skip-verify') ? ['--insecure'] : []),
    ...(method === 'GET' ? [] : ['-X', method]),
    ...named('ca-cert', '--cacert'),
    ...named('ca-path', '--capath'),
    ...named('client-cert', '--cert'),
    ...named('client-key', '--key'),
    ...sent,
    ...(body === undefined ? [] : ['-d', shellWord(body)]),
    ...(file === undefined ? [] : ['--data-binary', shellWord(`@${file}`)]),
    shellWord(url.href),
  ].join(' ');
}

const CAPABILITIES: Readonly<Record<string, readonly string[]>> = {
  GET: ['read'],
  PUT: ['create', 'update'],
  POST: ['create', 'update'],
  PATCH: ['patch'],
  DELETE: ['delete'],
};

/** Returns the policy rule that the request needs. */
async function policyOf({ method, path: target }: Unsent): Promise<string> {
  const [path = '', query = ''] = target.split('?');
  const isList = new URLSearchParams(query).get('list') === 'true';
  const capabilities = isList ? ['list'] : (CAPABILITIES[method] ?? []);
  const needsSudoAt = await sudoRules();
  const all = [...capabilities, ...(needsSudoAt(path, capabilities) ? ['sudo'] : [])];
  return hclOf({ [path]: { capabilities: all } }).trimEnd();
}
