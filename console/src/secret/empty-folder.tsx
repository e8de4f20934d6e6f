import { addressOf } from '../components/address.ts';
import { Empty } from '../components/empty.tsx';
import { useResponse } from '../components/use-response.ts';
import { browse } from './reachable-names.tsx';

/** Leads to the first secret of a folder, if the user may create one there. */
export function EmptyFolder({ path }: { readonly path: string }) {
  const [loaded] = useResponse(() => browse(path), [path]);
  const action = loaded.kind === 'here' && loaded.value.mayCreate && (
    <a class="button strong" href={addressOf('new', path)}>
      Create the first secret
    </a>
  );
  return (
    <Empty title="This folder is empty" action={action}>
      A secret holds fields, such as a password or the variables of a .env file.
    </Empty>
  );
}
