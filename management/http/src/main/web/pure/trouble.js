// What needs a human: how bad each sentence of the daemon is, and what it is about.
import { isDown, nameOf } from "./peers.js";
import { rank } from "./states.js";

/**
 * @typedef {{sentence: string, tone: import("./states.js").Tone, subject: string, service: string}} Trouble
 * subject: the words that begin the sentence and name a service; service: its address; both may be empty
 */

/** Sentences of things that leave clients served. */
const SERVED = [
  // Some servers of a service are down, and it is not.
  /^\S+( \(\S+\))?: \d+ of \d+ servers? (is|are) down/,
  // A mistake in a file, as /etc/sluice/sluice.conf:32:16, or the file as a whole: what ran before runs on.
  /^\/.*?(:\d+:\d+: | was refused at | edited and not reloaded)/,
  // The address has a master after each failover.
  /^\S+ is flapping: /,
  // Only a failover would end these connections.
  /^connection_sync: /,
];

/**
 * The warnings, the worst first.
 * @param {{warnings: string[], services: {name: string}[], directors: import("../api").Director[]}} overview
 * @returns {Trouble[]}
 */
export function troubles({ warnings, services, directors }) {
  if (warnings.length === 0) return directors.flatMap(ofPeer);
  const named = new Set(warnings.map((sentence) => subjectOf(sentence).service));
  const known = new Set(services.map(({ name }) => name).filter((name) => named.has(name)));
  return warnings
    .map((sentence) => {
      /** @type {import("./states.js").Tone} */
      const tone = SERVED.some((one) => one.test(sentence)) ? "warn" : "bad";
      const about = subjectOf(sentence);
      return { sentence, tone, ...(known.has(about.service) ? about : { subject: "", service: "" }) };
    })
    .sort((a, b) => rank(a.tone) - rank(b.tone));
}

/**
 * What keeps the page from saying "No alerts" although this director has none.
 * @param {import("../api").Director} peer
 * @returns {Trouble[]}
 */
const ofPeer = (peer) =>
  (isDown(peer) ? [`${nameOf(peer)} is down`] : (peer.state?.trouble ?? []).map((text) => `On ${nameOf(peer)}: ${text}`)).map(
    (sentence) => ({ sentence, tone: "warn", subject: "", service: "" }),
  );

/**
 * "192.0.2.10:80/tcp" or "shop (192.0.2.10:80/tcp)" at the start of a sentence.
 * @param {string} sentence
 */
function subjectOf(sentence) {
  const [, subject = "", first = "", address] = /^((\S+?)(?: \((\S+)\))?)(?:: | is )/.exec(sentence) ?? [];
  return { subject, service: address ?? first };
}
