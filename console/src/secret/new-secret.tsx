import { addressOf } from '../components/address.ts';
import { Icon } from '../components/icon.tsx';
import { useResponse } from '../components/use-response.ts';
import { holdsSecrets, reachableMounts } from './location.ts';
import { browse } from './reachable-names.tsx';

/** The button for a new secret. Only shown to users who may create one in some folder. */
export function NewSecret() {
  const [loaded] = useResponse(mayCreateSecrets, []);
  if (loaded.kind === 'failed' || loaded.value !== true) return null;
  return <NewLink path="" />;
}

/** Whether the user may create secrets in some folder. */
export async function mayCreateSecrets(): Promise<boolean> {
  const mounts = (await reachableMounts()).filter(holdsSecrets);
  const found = await Promise.all(mounts.map(({ path }) => browse(`${path}/`)));
  return found.some(({ mayCreate }) => mayCreate);
}

export function NewLink({ path }: { readonly path: string }) {
  return (
    <a class="button strong" href={addressOf('new', path)}>
      <Icon name="plus" />
      New secret
    </a>
  );
}
