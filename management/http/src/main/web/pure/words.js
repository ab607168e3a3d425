// Numbers, times and states as people read them.

/**
 * A number in few digits: 950, 1.2 k, 3.4 M. Null is "–": not known is not zero.
 * @param {number | null | undefined} n
 */
export function short(n) {
  if (n == null || !Number.isFinite(n)) return "–";
  if (n > 0 && n < 0.95) return n < 0.1 ? "<0.1" : n.toFixed(1);
  let value = Math.round(n * 10) / 10;
  if (value < 10 && value % 1 !== 0) return value.toFixed(1);
  let unit = 0;
  while (Math.round(value) >= 1000 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  const digits = unit > 0 && value < 9.95 ? value.toFixed(1) : String(Math.round(value));
  return digits + UNITS[unit];
}

const UNITS = ["", " k", " M", " G", " T"];

/**
 * Every digit, in groups: 12,345.
 * @param {number} n
 */
export const whole = (n) => n.toLocaleString("en");

/**
 * Bits a second of bytes a second.
 * @param {number | null | undefined} bytes
 */
export const bits = (bytes) => (bytes == null ? "–" : short(bytes * 8));

/**
 * How long something takes or lasts: 41 s, 3 min, 2 h 5 min, 4 d.
 * @param {number} seconds
 */
export function lasting(seconds) {
  const s = Math.max(0, Math.floor(seconds));
  if (s < 60) return `${s} s`;
  const min = Math.floor(s / 60);
  if (min < 60) return min < 10 && s % 60 ? `${min} min ${s % 60} s` : `${min} min`;
  const h = Math.floor(min / 60);
  if (h < 24) return h < 10 && min % 60 ? `${h} h ${min % 60} min` : `${h} h`;
  const d = Math.floor(h / 24);
  return d < 10 && h % 24 ? `${d} d ${h % 24} h` : `${d} d`;
}

/**
 * The time since a moment; empty when it is not known.
 * @param {string | null | undefined} at
 * @param {number} now milliseconds
 */
export const ago = (at, now) => (at ? lasting((now - Date.parse(at)) / 1000) : "");

/**
 * A check's time: 0.8 ms, 12 ms, 1.2 s.
 * @param {number} ms
 */
export function millis(ms) {
  if (ms >= 1000) return `${(ms / 1000).toFixed(1)} s`;
  return ms < 9.95 ? `${ms.toFixed(1)} ms` : `${Math.round(ms)} ms`;
}

/**
 * One thing, several things.
 * @param {number} n
 * @param {string} one
 * @param {string} [many]
 */
export const count = (n, one, many = `${one}s`) => `${whole(n)} ${n === 1 ? one : many}`;

/**
 * Address and port as people write them.
 * @param {string} address
 * @param {number} port
 */
export const endpoint = (address, port) =>
  `${address.includes(":") ? `[${address}]` : address}:${port}`;

/**
 * An address with its name, if it has one: "web1 (10.0.0.11:80)".
 * @param {string | null | undefined} name
 * @param {string} address
 */
export const labelled = (name, address) => (name ? `${name} (${address})` : address);

/**
 * A name for a shell: quoted where it needs it.
 * @param {string} name
 */
export const quoted = (name) =>
  /^[\w.:/@%+,-]+$/.test(name) ? name : `'${name.replaceAll("'", `'\\''`)}'`;
