import { exactly } from '../components/when.tsx';

/** Says that a search of the audit log needed records that are gone. */
export function MissingRecords({ beforeMs }: { readonly beforeMs: number }) {
  if (beforeMs === 0) return null;
  return (
    <p class="soft">
      Requests from before {exactly(beforeMs)} may be missing, because their records were deleted or
      moved, or are damaged.
    </p>
  );
}
