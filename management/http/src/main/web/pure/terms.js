// The terms of a priority.

/**
 * "base 150" and "-20 script chk" as numbers and what they are for.
 * @param {string[]} terms
 * @returns {{value: string, text: string}[]}
 */
export function summands(terms) {
  return terms.map((term) => {
    const signed = /^([+-]\s?\d+)\s+(.*)$/.exec(term);
    if (signed) return { value: signed[1].replace("-", "−").replace(" ", ""), text: signed[2] };
    const named = /^(.*\S)\s+(\d+)$/.exec(term);
    return named ? { value: named[2], text: named[1] } : { value: "", text: term };
  });
}
