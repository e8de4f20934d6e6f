import type { ComponentChildren } from 'preact';
import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Icon } from '../components/icon.tsx';
import { useResponse } from '../components/use-response.ts';
import { holdsSecrets } from '../secret/location.ts';

/** Leads an operator through a new vault. It disappears when there is a secret and a way to log in. */
export function FirstSteps() {
  const [loaded] = useResponse(
    () =>
      Promise.all([
        call('namespace.reachableMounts'),
        call('inventory.list', { order: 'path', limit: 1 }),
      ]),
    [],
  );
  if (loaded.kind === 'failed' || loaded.value === undefined) return null;
  const [{ secrets, auth }, listed] = loaded.value;
  const store = secrets.find(holdsSecrets);
  const hasSecret = listed.secrets.length > 0;
  const hasLogin = auth.some(({ type }) => type !== 'token');
  if (store === undefined || (hasSecret && hasLogin)) return null;
  return (
    <section class="panel first-steps">
      <h2>First steps</h2>
      <ol>
        <Step isDone title="Log in with the root token" />
        <Step isDone={hasSecret} title="Store a secret">
          <a class="button strong" href={addressOf('new', `${store.path}/`)}>
            New secret
          </a>
        </Step>
        <Step isDone={hasLogin} title="Add people, starting with yourself">
          <a class="button" href={addressOf('add', 'person', { as: 'administrator' })}>
            Add a person
          </a>
        </Step>
      </ol>
    </section>
  );
}

function Step(props: {
  readonly isDone: boolean;
  readonly title: string;
  readonly children?: ComponentChildren;
}) {
  const { isDone, title, children } = props;
  return (
    <li class={isDone ? 'done' : ''}>
      <span class="mark-done">{isDone && <Icon name="done" />}</span>
      <span>
        {title}
        {isDone && <span class="unseen">: done</span>}
      </span>
      {!isDone && children}
    </li>
  );
}
