import type { ComponentChildren } from 'preact';
import { call, capabilitiesAt, may } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';
import { holdsSecrets, type Mount, reachableMounts } from './location.ts';
import { NameTiles } from './name-tiles.tsx';

export type Browsed = ResponseFields<'search.browse'>;

/** Returns the names in a folder that lead to something the user may use, even if they may not list the folder. */
export function browse(path: string): Promise<Browsed> {
  return call('search.browse', { path });
}

export interface StartFolder {
  /** An engine or a folder, with a "/" at its end. */
  readonly path: string;
  readonly description: string;
}

/** Where users begin to browse: the engines, or their own folders in those that they may not list. */
export async function startFolders(): Promise<readonly StartFolder[]> {
  const mounts = (await reachableMounts()).filter(holdsSecrets);
  const listedAt = ({ path, type }: Mount) => (type === 'kv' ? `${path}/metadata/` : `${path}/`);
  const rights = mounts.length === 0 ? new Map() : await capabilitiesAt(mounts.map(listedAt));
  const starts = await Promise.all(
    mounts.map(async (mount) => {
      const { path, description } = mount;
      const engine = { path: `${path}/`, description };
      if (may(rights, listedAt(mount), 'list')) return [engine];
      const { names } = await browse(engine.path);
      const own = names.map((name) => ({ path: engine.path + name, description: '' }));
      return own.length === 0 ? [engine] : own;
    }),
  );
  return starts.flat();
}

/**
 * The way to the user's own folders, through one that they may not list.
 * @param props.children shown if there is none.
 */
export function ReachableNames(props: {
  readonly path: string;
  readonly children: ComponentChildren;
}) {
  const { path, children } = props;
  const [loaded] = useResponse(() => browse(path), [path]);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  const { names } = loaded.value;
  if (names.length === 0) return <>{children}</>;
  return (
    <>
      <NameTiles paths={names.map((name) => path + name)} below={path} />
      <p class="soft">
        Only items that you have access to are shown. This folder may contain more.
      </p>
    </>
  );
}
