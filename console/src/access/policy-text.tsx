import { useId } from 'preact/hooks';
import { call } from '../components/call.ts';
import { Icon } from '../components/icon.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { useDebounced } from '../components/use-debounced.ts';
import { useResponse } from '../components/use-response.ts';

const PAUSE_MS = 250;

export type Tested = ResponseFields<'policy.test'>;

/** The text of a policy, which is checked during typing, together with the tests in its comments. */
export function PolicyText(props: {
  readonly name: string;
  readonly text: string;
  readonly onText?: (text: string) => void;
  /** A path at which something is about to be mounted. Warnings about it are left out. */
  readonly coming?: string | undefined;
}) {
  const { name, text, onText, coming } = props;
  const id = useId();
  const settled = useDebounced(text, PAUSE_MS);
  const [loaded] = useResponse<Tested | undefined>(
    () =>
      settled.trim() === ''
        ? Promise.resolve(undefined)
        : call('policy.test', { name: name || 'new', policy: settled }),
    [name, settled],
  );
  const isUnknown = loaded.kind === 'failed' && loaded.error.code === 'auth.permission-denied';
  const tested = loaded.kind === 'failed' ? undefined : loaded.value;
  const warnings =
    tested?.warnings.filter(
      (warning) => coming === undefined || !warning.includes(`"${coming}/`),
    ) ?? [];
  return (
    <div class="policy">
      <div class="field">
        <label for={id}>{name === '' ? 'Rules' : `Policy ${name}`}</label>
        <div class="json policy-text">
          <pre aria-hidden="true">{highlighted(`${text}\n`)}</pre>
          <textarea
            id={id}
            name="policy"
            rows={1}
            value={text}
            readOnly={onText === undefined}
            autocomplete="off"
            spellcheck={false}
            onInput={(event) => onText?.(event.currentTarget.value)}
          />
        </div>
      </div>
      {loaded.kind === 'failed' && !isUnknown && <Problem error={loaded.error} />}
      {tested !== undefined && tested.results.length + warnings.length > 0 && (
        <ul class="tests" aria-label="Tests">
          {tested.results.map(({ line, text: test, passed, reason }) => (
            <li key={line} class={passed ? 'good' : 'danger'}>
              <Icon name={passed ? 'done' : 'close'} />
              <span>
                <span class="unseen">{passed ? 'Passed: ' : 'Failed: '}</span>
                <code>{test}</code>
                {!passed && `: ${reason}`}
              </span>
            </li>
          ))}
          {warnings.map((warning) => (
            <li key={warning} class="warning">
              <Icon name="warning" />
              <span>{warning}</span>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

/** Strings, comments, and names before a label, a block or "=". */
const TOKEN = /("(?:[^"\\\n]|\\.)*"?|(?:#|\/\/).*|\/\*[\s\S]*?(?:\*\/|$)|\b\w+(?= *["{=]))/;

function highlighted(text: string) {
  return text.split(TOKEN).map((part, at) =>
    at % 2 === 0 ? (
      part
    ) : (
      <span key={at} class={classOf(part)}>
        {part}
      </span>
    ),
  );
}

function classOf(token: string): string {
  if (token === '"deny"' || token === '"sudo"') return 'powerful';
  return token.startsWith('"') ? 'string' : /^\w/.test(token) ? 'keyword' : 'soft';
}
