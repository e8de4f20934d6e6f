import type { Acl } from '../../policy/acl.ts';
import { type Capability, folderPath } from '../../policy/policy-rule.ts';
import { Reach } from '../../policy/reach.ts';
import { listFilter, type NameFilter } from '../../policy/response-part.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { Searching } from '../hooks/searching.ts';

export interface FoundName {
  readonly path: string;
  /** Whether the name itself contains the words, without the tags. */
  readonly isInName: boolean;
}

/** Set by the caller to skip further results below this folder that match in the same way, by name or only by tags. */
export interface Passing {
  below?: string;
}

/** The parts of a secret that a caller may see: nothing, its name, or also its tags. */
export type Seen = 'nothing' | 'names' | 'all';

/**
 * The list of `SecretGuard` for an index of a whole mount: it decides which names a caller may see, and which parts of
 * the index can be skipped. The latest folder is cached, because names come in order.
 */
export class VisibleNames {
  readonly #acl: Acl;
  readonly #mount: MountRef;
  readonly #searching: Searching;
  readonly #before: string;
  readonly #listing: Reach;
  readonly #reading: Reach;
  /** The latest folders whose names have to be checked one by one. */
  #unlisted: string | undefined;
  #unread: string | undefined;
  #folder: string | undefined;
  #isFolderListed = false;
  #filter: NameFilter | undefined;

  /** @param inside path of the namespace in the caller's policies; "" for their own. */
  constructor(acl: Acl, mount: MountRef, searching: Searching, inside: string) {
    this.#acl = acl;
    this.#mount = mount;
    this.#searching = searching;
    this.#before = inside === '' ? '' : `${inside}/`;
    this.#listing = new Reach(acl, 'list');
    this.#reading = new Reach(acl, 'read');
  }

  /** Returns the most that the caller may see of any secret whose name has this prefix. */
  most(beginning: string): Seen {
    const at = this.#before + this.#searching.policyPath(this.#mount, beginning);
    // Such a secret is in the folder where the prefix ends, or in a deeper one.
    if (!this.#listing.mayBeBelow(at) && !this.isFolderListed(beginning)) return 'nothing';
    return this.#reading.mayBeBelow(at) ? 'all' : 'names';
  }

  /** Whether the caller may see a result. If not, possibly also a folder that hides all results of the same kind. */
  of({ path, isInName }: FoundName): 'seen' | Passing {
    if (this.isListed(path) && (isInName || this.isRead(path))) return 'seen';
    const folder = path.slice(0, path.lastIndexOf('/') + 1);
    const known = isInName ? this.#unlisted : this.#unread;
    if (known === folder) return {};
    for (let end = path.indexOf('/') + 1; end > 0; end = path.indexOf('/', end) + 1) {
      const above = path.slice(0, end);
      if (this.#isHidden(above, isInName)) return { below: above };
    }
    // Each name in this folder has to be checked.
    if (isInName) this.#unlisted = folder;
    else this.#unread = folder;
    return {};
  }

  /** Whether the caller may see nothing below a folder, or no results that match by tags alone. */
  #isHidden(folder: string, isInName: boolean): boolean {
    const at = this.#before + this.#searching.policyPath(this.#mount, folder);
    const isOut = (reach: Reach) => !reach.mayBeBelow(at) || reach.isShut(at);
    if (!isInName && isOut(this.#reading)) return true;
    return isOut(this.#listing) && !this.#may(folderPath(at.slice(this.#before.length)), 'list');
  }

  /** Whether a list of its folder would show this name to the caller. The name of a folder ends with "/". */
  isListed(path: string): boolean {
    const start = path.slice(0, -1).lastIndexOf('/') + 1;
    return this.isFolderListed(path.slice(0, start)) && this.#filter?.(path.slice(start)) !== false;
  }

  /** Whether the caller may list the folder in which this path ends, at least with a filter. */
  isFolderListed(path: string): boolean {
    this.#enter(path);
    return this.#isFolderListed;
  }

  /** Whether the caller may read a secret's metadata. */
  isRead(path: string): boolean {
    return this.#may(this.#searching.policyPath(this.#mount, path), 'read');
  }

  #enter(path: string): void {
    const folder = path.slice(0, path.lastIndexOf('/') + 1);
    if (folder === this.#folder) return;
    this.#folder = folder;
    const policyPath = folderPath(this.#searching.policyPath(this.#mount, folder));
    this.#isFolderListed = this.#may(policyPath, 'list');
    this.#filter = listFilter(this.#acl, { path: this.#before + policyPath });
  }

  #may(path: string, capability: Capability): boolean {
    return this.#acl.allows({
      path: this.#before + path,
      capability,
      sudo: false,
      isPartEnough: capability === 'list',
      parameters: () => ({}),
    });
  }
}
