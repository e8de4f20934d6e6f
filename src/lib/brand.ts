declare const brand: unique symbol;

/** A nominal type: `Branded<number, 'Term'>` cannot be passed where a `LogIndex` is expected. */
export type Branded<T, Name extends string> = T & { readonly [brand]: Name };
