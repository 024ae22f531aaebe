// Links within the dashboard. They use the URL fragment, so the keys being viewed never appear in access logs.

import { fromLink, toLink } from './bytes.js';

/** Builds a link to a page. Binary parameters are percent-encoded without loss. */
export function to(path, parameters = {}) {
  const query = Object.entries(parameters)
    .filter(([, value]) => value !== undefined && value !== null && value.length !== 0)
    .map(([name, value]) => `${name}=${value instanceof Uint8Array ? toLink(value) : encodeURIComponent(value)}`)
    .join('&');
  return `#/${path}${query ? '?' + query : ''}`;
}

export function here() {
  const [path, query = ''] = location.hash.replace(/^#\/?/, '').split(/\?(.*)/s);
  const raw = new Map(query.split('&').filter(Boolean).map(pair => {
    const at = pair.indexOf('=');
    return at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)];
  }));
  return {
    path,
    has: name => raw.has(name),
    bytes: name => fromLink(raw.get(name) ?? ''),
    text: name => new TextDecoder().decode(fromLink(raw.get(name) ?? '')),
  };
}

/** Re-renders the current page. */
export const reload = () => window.dispatchEvent(new HashChangeEvent('hashchange'));

/** Shows a page afresh, even if it is the current one. */
export function go(hash) {
  const before = location.hash;
  location.hash = hash;
  if (location.hash === before) {
    reload();
  }
}
