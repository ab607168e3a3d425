package dev.sluice.http.answer;

import dev.sluice.api.Api;
import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's events as a browser's {@code EventSource} reads them. Each has its number, with
 * which a client that lost its connection asks for what it missed.
 */
final class EventStream {
  static final String TYPE = "text/event-stream";

  /** Without events, a sign of life after so many seconds: it shows whether the client is there. */
  private static final int HEARTBEAT = 15;

  private EventStream() {}

  /** Asks the daemon for events. */
  @FunctionalInterface
  interface Source {
    /**
     * Waits for events.
     *
     * @return null: the daemon has none to give any more, or the client may no longer have them
     */
    @Nullable EventList ask(EventQuestion question);
  }

  /**
   * Sends events until the client leaves, or may no longer have them.
   *
   * @param since those after this number; null: only those to come
   */
  static void send(Source daemon, @Nullable Long since, Reply to) throws IOException {
    to.begin(200, TYPE);
    write(to, "retry: 2000\n\n");
    to.flush();
    Long after = since;
    int patience = 0;
    while (true) {
      EventList list = daemon.ask(new EventQuestion(after, patience));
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
                + Api.toJson(event)
                + "\n\n");
      }
      if (list.events().isEmpty() && patience > 0) {
        write(to, ":\n\n");
      }
      to.flush();
      to.pace().forget();
      after = list.last();
      patience = HEARTBEAT;
    }
  }

  private static void write(Reply to, String text) throws IOException {
    to.write(text.getBytes(StandardCharsets.UTF_8));
  }
}
