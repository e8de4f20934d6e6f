/** Declares the request field for a role's or library's name, which is not case-sensitive, as in Vault. */
const named = (about: string) =>
  ({
    type: 'string',
    max: 128,
    isName: true,
    folded: (name: string) => name.toLowerCase(),
    about,
  }) as const;
export const roleField = named('The role');
export const setField = named('Name of the library');
