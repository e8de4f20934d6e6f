import { useState } from 'preact/hooks';

type Write = (guard: { readonly cas?: number }) => Promise<unknown>;

/** For a form with several writes. None replaces a setting, except what the form has written before a later step failed. */
export function useCreate() {
  const [created] = useState(new Set<string>());
  const create = async (name: string, write: Write) => {
    await write(created.has(name) ? {} : { cas: 0 });
    created.add(name);
  };
  return { create, created };
}
