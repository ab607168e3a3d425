// The form of an event stream (text/event-stream), as far as the daemon uses it.

/**
 * Takes what came so far, and gives the whole messages in it.
 * @param {string} text
 * @returns {{messages: {id: string, event: string, data: string}[], rest: string}} rest: the beginning
 *     of the next message
 */
export function messages(text) {
  const parts = text.replaceAll("\r\n", "\n").split("\n\n");
  const rest = parts.pop() ?? "";
  const all = [];
  for (const part of parts) {
    const message = { id: "", event: "message", data: "" };
    for (const line of part.split("\n")) {
      const colon = line.indexOf(":");
      // A line that begins with a colon keeps the connection alive.
      if (colon <= 0) continue;
      const value = line.slice(colon + 1).replace(/^ /, "");
      const field = line.slice(0, colon);
      if (field === "data") message.data += (message.data && "\n") + value;
      else if (field === "id") message.id = value;
      else if (field === "event") message.event = value;
    }
    if (message.data) all.push(message);
  }
  return { messages: all, rest };
}
