import { noteBookmark, readBookmarks } from './bookmarks.ts';
import { Icon } from './icon.tsx';
import { useAction, useResponse } from './use-response.ts';

/** Marks a secret or folder as a favourite. Opening a secret also adds it to the recent ones. */
export function Star({ path }: { readonly path: string }) {
  const [loaded, again] = useResponse(
    () => (path.endsWith('/') ? readBookmarks() : noteBookmark(path)),
    [path],
  );
  const { run } = useAction();
  if (loaded.kind === 'failed' || loaded.value === undefined) return null;
  const isMarked = loaded.value.favourites.includes(path);
  return (
    <button
      type="button"
      class="icon-only star"
      aria-pressed={isMarked}
      aria-label="Favourite"
      title="Favourite"
      onClick={() =>
        run(async () => {
          await noteBookmark(path, !isMarked);
          again();
        })
      }
    >
      <Icon name="star" />
    </button>
  );
}
