import { Icon } from '../components/icon.tsx';
import { pageOf } from './search-box.tsx';

/**
 * Links to folders and secrets, side by side. Folders come first.
 * @param props.below names are shown without this path.
 */
export function NameTiles(props: { readonly paths: readonly string[]; readonly below: string }) {
  const { paths, below } = props;
  if (paths.length === 0) return null;
  const isFolder = (path: string) => path.endsWith('/');
  return (
    <ul class="rows tiles">
      {paths
        .toSorted((one, other) => Number(isFolder(other)) - Number(isFolder(one)))
        .map((path) => (
          <li key={path}>
            <a href={pageOf(path)}>
              <Icon name={isFolder(path) ? 'folder' : 'secret'} />
              <span class="path">{path.slice(below.length)}</span>
            </a>
          </li>
        ))}
    </ul>
  );
}
