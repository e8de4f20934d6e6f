import { namespaceNow } from './address.ts';
import { copyPlain } from './clipboard.ts';
import { commandText, quoted } from './command.tsx';

export interface ApiCall {
  readonly method: 'GET' | 'LIST' | 'POST' | 'PATCH' | 'DELETE';
  /** The API path after "/v1/", such as "database/creds/shop-read". */
  readonly path: string;
  readonly body?: Readonly<Record<string, unknown>>;
  readonly query?: Readonly<Record<string, string>>;
}

/** Returns the command-line arguments that select an engine; none if it is the command's default. */
export function atMount(mount: string, usual: string): readonly string[] {
  return mount === usual ? [] : ['--mount', mount];
}

/** The name of a message's field in the HTTP API. */
export function httpName(field: string): string {
  return field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

export interface Step {
  /** The words of the command after "strongroom". */
  readonly words: readonly string[];
  readonly api: ApiCall;
}

/** A step that has no command of its own, only `strongroom write`. */
export function writeStep(
  path: string,
  body: Readonly<Record<string, string | boolean>> = {},
): Step {
  const fields = Object.entries(body).map(([name, value]) => `${name}=${value}`);
  return { words: ['write', path, ...fields], api: { method: 'POST', path, body } };
}

/** Shows how programs do what the page does: as commands, and as calls of the HTTP API. */
export function SameAction(props: Step | { readonly steps: readonly Step[] }) {
  const steps = 'steps' in props ? props.steps : [props];
  return (
    <details class="same-action">
      <summary>As a command or API call</summary>
      <Copyable name="Command" text={steps.map(({ words }) => commandText(words)).join('\n\n')} />
      <Copyable name="API call" text={steps.map(({ api }) => curl(api)).join('\n\n')} />
    </details>
  );
}

/** Shows any request as a command, as a call of the HTTP API, and as an entry for `config apply`. */
export function SameRequest({
  api,
  yaml,
}: {
  readonly api: ApiCall;
  readonly yaml?: string | undefined;
}) {
  const { method, path, body = {} } = api;
  const verb = method === 'GET' ? 'read' : method === 'PATCH' ? 'patch' : 'write';
  const words = Object.entries(body).map(([name, value]) => `${name}=${String(value)}`);
  // Secrets and structures go through standard input. So do values that begin with "@" or "-", which would name a file.
  const isPlain = (value: unknown) =>
    Array.isArray(value)
      ? value.length > 0 && value.every((item) => /^\w[\w./:-]*$/.test(item))
      : /^(?![@[(-]).+$/.test(String(value));
  const command = Object.values(body).every(isPlain)
    ? commandText([verb, path, ...words])
    : `${commandText([verb, path, '-'])} <<'END'\n${JSON.stringify(body, undefined, 2)}\nEND`;
  return (
    <>
      <Copyable name="Command" text={command} />
      <Copyable name="API call" text={curl(api)} />
      {yaml && <Copyable name="YAML" text={yaml} />}
    </>
  );
}

function Copyable({ name, text }: { readonly name: string; readonly text: string }) {
  return (
    <div class="once">
      <code class="value">{text}</code>
      <button
        type="button"
        class="quiet"
        aria-label={`Copy ${name}`}
        onClick={() => void copyPlain(`The ${name.replace(/^C/, 'c')}`, text)}
      >
        Copy
      </button>
    </div>
  );
}

function curl({ method, path, body, query = {} }: ApiCall): string {
  const namespace = namespaceNow();
  const params = Object.entries({ ...query, ...(method === 'GET' && body) })
    .map(([name, value]) => [name, String(value)])
    .filter(([, value]) => value !== '');
  const search = params.length === 0 ? '' : `?${new URLSearchParams(params)}`;
  const names = path.split('/').map(encodeURIComponent).join('/');
  return [
    'curl',
    ...(method === 'GET' || method === 'POST' ? [] : [`-X ${method}`]),
    // The shell fills in the token, so that it isn't part of the text.
    '-H "X-Vault-Token: $STRONGROOM_TOKEN"',
    ...(namespace === '' ? [] : [`-H ${quoted(`X-Vault-Namespace: ${namespace}`)}`]),
    ...(method === 'PATCH' ? ["-H 'Content-Type: application/merge-patch+json'"] : []),
    ...(method === 'POST' || method === 'PATCH'
      ? [`-d ${quoted(JSON.stringify(body ?? {}))}`]
      : []),
    quoted(`${location.origin}/v1/${names}${search}`),
  ].join(' ');
}
