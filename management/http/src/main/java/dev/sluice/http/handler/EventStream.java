package dev.sluice.http.handler;

import dev.sluice.api.ApiJson;
import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Streams the daemon's event log as server-sent events, the format that a browser's {@code
 * EventSource} reads. It long-polls the daemon in a loop, on the request's thread. Each event
 * carries its ID, with which a client that has lost its connection requests the events that it
 * missed.
 */
final class EventStream {
  static final String TYPE = "text/event-stream";

  /**
   * After this time without events, a comment line is sent. The write fails if the client has
   * disconnected.
   */
  private static final int HEARTBEAT_SECONDS = 15;

  private EventStream() {}

  /** Asks the daemon for events. */
  @FunctionalInterface
  interface Source {
    /**
     * Waits for events.
     *
     * @return null if the daemon provides no more events, or if the client is no longer authorized
     */
    @Nullable EventList poll(EventQuestion request);
  }

  /**
   * Sends events until the client disconnects or loses its authorization.
   *
   * @param since the ID after which to begin, or null to send only future events
   */
  static void send(Source daemon, @Nullable Long since, HttpResponseWriter to) throws IOException {
    to.begin(200, TYPE);
    write(to, "retry: 2000\n\n");
    to.flush();
    Long after = since;
    int waitSeconds = 0;
    while (true) {
      EventList list = daemon.poll(new EventQuestion(after, waitSeconds));
      if (list == null) {
        return;
      }
      if (list.missed() > 0 || list.restarted()) {
        write(
            to,
            "event: missed\ndata: {\"missed\":%d,\"restarted\":%b}\n\n"
                .formatted(list.missed(), list.restarted()));
      }
      for (Event event : list.events()) {
        write(
            to,
            "id: "
                + event.id()
                + "\nevent: "
                + event.type()
                + "\ndata: "
                + ApiJson.toJson(event)
                + "\n\n");
      }
      if (list.events().isEmpty() && waitSeconds > 0) {
        write(to, ":\n\n");
      }
      to.flush();
      to.slowClientGuard().reset();
      after = list.last();
      waitSeconds = HEARTBEAT_SECONDS;
    }
  }

  private static void write(HttpResponseWriter to, String text) throws IOException {
    to.write(text.getBytes(StandardCharsets.UTF_8));
  }
}
