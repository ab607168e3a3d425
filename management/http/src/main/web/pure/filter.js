// What people type into a filter.

/**
 * A test for texts. All words of the filter must be there, in any order. A word after "-" must not.
 * @param {string} filter
 * @returns {(text: string) => boolean}
 */
export function matcher(filter) {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
  return (text) => {
    const lower = text.toLowerCase();
    return words.every((word) => (word.length > 1 && word.startsWith("-") ? !lower.includes(word.slice(1)) : lower.includes(word)));
  };
}

/**
 * The words of a filter, whether wanted or excluded, for a search by the daemon.
 * @param {string} filter
 */
export const searchOf = (filter) => filter.replace(/(^|\s)-(?=\S)/g, "$1");

/**
 * Splits what a table shows, such as "web1 (192.0.2.21:80)" or "[2001:db8::1]:80/tcp". Other text is all host.
 * @param {string} text
 */
export function hostAndPort(text) {
  const bare = text.replace(/^\S+ \((.+)\)$/, "$1");
  const [, v6, v4, port = ""] = /^(?:\[(.+)]|([\d.]+)):(\d+)(?:[/ ](?:tcp|udp|sctp))?$/i.exec(bare) ?? [];
  return { host: v6 ?? v4 ?? bare, port };
}
