import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { copySecret } from '../components/clipboard.ts';
import { Icon } from '../components/icon.tsx';
import { Problem } from '../components/notice.tsx';
import { PolicyManagers } from '../components/policy-managers.tsx';
import { saveFile } from '../components/save-file.ts';
import { useAction } from '../components/use-response.ts';
import { DecodeDialog, mayBeBinary } from './file-value.tsx';
import type { Content } from './kv.ts';
import { jsonOf, type Member, plainValue } from './members.ts';

const SHOWN_MS = 30_000;

/**
 * The fields of a secret, with hidden values. They are read when the user shows or copies one, and hidden
 * again after 30 seconds, or when the user switches to another tab.
 *
 * @param props.names undefined if they can't be read without the values.
 */
export function Values(props: {
  readonly names: readonly string[] | undefined;
  readonly mayRead: boolean;
  /** The path that a policy would need. */
  readonly needs?: string;
  readonly read: () => Promise<Pick<Content, 'members'>>;
  /** Additional actions for all values. */
  readonly children?: ComponentChildren;
}) {
  const { names, mayRead, needs, read, children } = props;
  const [revealed, setRevealed] = useRevealed();
  const { error, run } = useAction();
  const rows = names ?? revealed?.map(({ name }) => name);
  const isAllShown =
    rows?.every((name) => revealed?.some((member) => member.name === name)) === true;
  const show = (wanted: (name: string) => boolean) =>
    run(async () => {
      const { members } = await read();
      setRevealed([...(revealed ?? []), ...members.filter(({ name }) => wanted(name))]);
    });
  const copy = (label: string, pick: (members: readonly Member[]) => string) =>
    run(async () => {
      await copySecret(
        label,
        read().then(({ members }) => pick(members)),
      );
    });
  const [file, setFile] = useState<{ readonly name: string; readonly value: string }>();
  const download = async (name: string) => {
    const value = valueIn((await read()).members, name);
    if (mayBeBinary(value)) setFile({ name, value });
    else saveFile(name, value);
  };
  return (
    <section class="values" aria-label="Fields">
      {rows?.length === 0 && <p class="empty">This version has no fields.</p>}
      {rows !== undefined && (
        <ul class="fields">
          {rows.map((name) => {
            const member = revealed?.find((one) => one.name === name);
            const hide = () => setRevealed(revealed?.filter((one) => one.name !== name));
            const button = (word: string, act: () => void) => (
              <button type="button" class="quiet" aria-label={`${word} ${name}`} onClick={act}>
                {word}
              </button>
            );
            return (
              <li key={name}>
                <span class="name">{name}</span>
                {member === undefined ? (
                  <span class="value hidden-value">
                    <span aria-hidden="true">••••••••</span>
                    <span class="unseen">hidden</span>
                  </span>
                ) : (
                  <Value member={member} />
                )}
                {mayRead && (
                  <span class="buttons">
                    {member
                      ? button('Hide', hide)
                      : button('Show', () => show((one) => one === name))}
                    {button('Copy', () => copy(name, (members) => valueIn(members, name)))}
                    <button
                      type="button"
                      class="icon-only"
                      aria-label={`Get ${name} as a file`}
                      title="Get as a file"
                      onClick={() => run(() => download(name))}
                    >
                      <Icon name="download" />
                    </button>
                  </span>
                )}
              </li>
            );
          })}
        </ul>
      )}
      {file !== undefined && <DecodeDialog {...file} onClose={() => setFile(undefined)} />}
      <Problem error={error} />
      {mayRead ? (
        <div class="below">
          {rows?.length !== 0 && (
            <button
              type="button"
              class="quiet"
              onClick={() => (isAllShown ? setRevealed(undefined) : show(() => true))}
            >
              {isAllShown ? 'Hide all values' : 'Show all values'}
            </button>
          )}
          <button type="button" class="quiet" onClick={() => copy('The secret', jsonOf)}>
            Copy all as JSON
          </button>
          {children}
        </div>
      ) : (
        <p class="empty">
          You do not have permission to read the values of this secret.
          {needs !== undefined && (
            <>
              {' '}
              This requires a policy with <code>read</code> on <code>{needs}</code>.{' '}
              <PolicyManagers />
            </>
          )}
        </p>
      )}
    </section>
  );
}

export function Value({ member }: { readonly member: Member }) {
  // A long value scrolls, which must also work with the keyboard.
  const text = plainValue(member);
  return (
    <pre class="value" tabIndex={text.length > 200 || text.includes('\n') ? 0 : undefined}>
      {text}
    </pre>
  );
}

function valueIn(members: readonly Member[], name: string): string {
  const member = members.find((candidate) => candidate.name === name);
  return member === undefined ? '' : plainValue(member);
}

/** The currently shown values, which are deleted when the page is hidden. */
function useRevealed() {
  const [revealed, setRevealed] = useState<readonly Member[] | undefined>(undefined);
  useEffect(() => {
    if (revealed === undefined) return;
    const hide = () => setRevealed(undefined);
    const timer = setTimeout(hide, SHOWN_MS);
    // Browsers may keep the page in memory for the back button, but not with the values.
    addEventListener('pagehide', hide);
    document.addEventListener('visibilitychange', hide);
    return () => {
      clearTimeout(timer);
      removeEventListener('pagehide', hide);
      document.removeEventListener('visibilitychange', hide);
    };
  }, [revealed]);
  return [revealed, setRevealed] as const;
}
