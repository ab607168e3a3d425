package dev.sluice.daemon.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.event.JournalEvent;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JournalEventBusTest {
  @Test
  void everyReaderSeesEveryEventInOrderThoughOneThrows() {
    List<JournalEvent> seen = new ArrayList<>();
    var journal =
        new JournalEventBus(
            List.of(
                event -> {
                  if (event.equals(new JournalEvent.ConfigurationAccepted(3, "file", 0, ""))) {
                    throw new IllegalStateException("a reader's own trouble");
                  }
                },
                seen::add));
    for (int i = 0; i < 1000; i++) {
      journal.append(new JournalEvent.ConfigurationAccepted(i, "file", 0, ""));
    }
    journal.close();
    assertThat(seen).hasSize(1000);
    assertThat(seen)
        .extracting(e -> ((JournalEvent.ConfigurationAccepted) e).generation())
        .isSorted();
  }

  /** Without the journal there are no notify scripts: an error is no reason to do without. */
  @Test
  void anErrorOfOneReaderEndsNothing() {
    List<JournalEvent> seen = new ArrayList<>();
    var journal =
        new JournalEventBus(
            List.of(
                _ -> {
                  throw new NoClassDefFoundError("taken away by an upgrade");
                },
                seen::add));
    journal.append(new JournalEvent.ConfigurationAccepted(1, "file", 0, ""));
    journal.append(new JournalEvent.ConfigurationAccepted(2, "file", 0, ""));
    journal.close();
    assertThat(seen).hasSize(2);
  }
}
