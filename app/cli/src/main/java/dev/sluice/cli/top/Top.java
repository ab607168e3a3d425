package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.status.PeerText;
import dev.sluice.cli.text.ShownRemedies;
import dev.sluice.cli.text.TroubleText;
import dev.sluice.cli.top.Listing.Row;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * {@code sluice top} without its terminal and without the daemon: events in, orders out. {@link
 * Screen} draws it.
 *
 * <p>Browsing -> Filtering, Reading or Asking -> Browsing.
 */
final class Top {
  /** Between two looks at least. */
  private static final long PERIOD = Duration.ofSeconds(2).toNanos();

  /** The daemon answers us for at most this part of the time, however much there is to tell. */
  private static final int SHARE = 15;

  private static final long LONGEST_PERIOD = Duration.ofSeconds(30).toNanos();

  /** An answer that takes longer is late. */
  private static final long PATIENCE = Duration.ofSeconds(3).toNanos();

  /** Lines that a page of text moves at a time, beside the one that stays in sight. */
  private static final int KEPT = 1;

  private final Listing listing = new Listing();
  private final Traffic traffic = new Traffic();
  private Reading reading;
  private Mode mode = new Mode.Browsing();
  private int columns = 80;
  private int rows = 24;
  private long nextLook;
  private boolean looking;

  /** Why the last look had no answer; empty: it had one. */
  private String silence = "";

  /** What came of the last order; empty: nothing to tell. */
  private String said = "";

  /** Begins with a first answer. */
  Top(Reading reading) {
    this.reading = reading;
    nextLook = reading.nanos() + PERIOD / 2;
    traffic.add(reading);
    listing.resize(Screen.listLines(rows));
    listing.show(reading, traffic);
  }

  /**
   * Takes an event.
   *
   * @param now on the scale of {@link System#nanoTime}
   * @return what is to be done now
   */
  List<Order> on(Event event, long now) {
    return switch (event) {
      case Event.Pressed(Key key) -> pressed(key);
      case Event.Resized(int wide, int high) -> {
        columns = wide;
        rows = high;
        listing.resize(Screen.listLines(rows));
        yield List.of();
      }
      case Event.Passed _ -> now < nextLook ? List.of() : look();
      case Event.Seen(Reading next, long took) -> {
        reading = next;
        traffic.add(next);
        listing.show(next, traffic);
        silence = "";
        looking = false;
        nextLook =
            next.servers().keySet().containsAll(listing.wanted())
                ? now + Math.clamp(took * SHARE, PERIOD, LONGEST_PERIOD)
                : now;
        yield List.of();
      }
      case Event.Silent(String why) -> {
        silence = why;
        looking = false;
        nextLook = now + PERIOD;
        yield List.of();
      }
      case Event.Explained(String title, String text) -> {
        mode = new Mode.Reading(title, text, 0);
        yield List.of();
      }
      case Event.Proposed(ServiceChange change, ServiceChangesAnswer answer) -> {
        proposed(change, answer);
        yield List.of();
      }
      case Event.Made(ServiceChangesAnswer answer) -> {
        String refused = answer.refused();
        said = refused == null ? "done: " + sentence(answer) : refused;
        yield look();
      }
      case Event.Failed(String why) -> {
        said = why;
        yield List.of();
      }
    };
  }

  private List<Order> look() {
    if (looking) {
      return List.of();
    }
    looking = true;
    return List.of(new Order.Look(listing.wanted()));
  }

  private static String sentence(ServiceChangesAnswer answer) {
    return String.join("; ", answer.changes());
  }

  private void proposed(ServiceChange change, ServiceChangesAnswer answer) {
    String refused = answer.refused();
    if (refused != null) {
      said = refused;
    } else if (answer.changes().isEmpty()) {
      said = "nothing to change";
    } else {
      var text = new ArrayList<>(Drains.consequences(change, listing.selected(), reading));
      text.addAll(answer.changes());
      mode = new Mode.Asking(change, String.join("\n", text), answer.generation());
    }
  }

  private List<Order> pressed(Key key) {
    said = "";
    Action action = Action.of(key);
    if (key.equals(Key.GONE) || key.name().equals("Ctrl-C")) {
      return List.of(new Order.Leave());
    }
    return switch (mode) {
      case Mode.Browsing _ -> action == null ? List.of() : browse(action);
      case Mode.Filtering(String before) -> {
        type(key, before);
        yield List.of();
      }
      case Mode.Reading page -> action == null ? List.of() : read(page, action);
      case Mode.Asking(ServiceChange change, String _, long generation) -> {
        boolean yes = key.name().equals("y");
        if (yes || key.name().equals("n") || key.equals(Key.ESCAPE)) {
          mode = new Mode.Browsing();
        }
        yield yes ? List.of(new Order.Make(change, generation)) : List.of();
      }
    };
  }

  private void type(Key key, String before) {
    String text = listing.filter();
    if (key.equals(Key.ENTER)) {
      mode = new Mode.Browsing();
    } else if (key.equals(Key.ESCAPE)) {
      listing.filter(before);
      mode = new Mode.Browsing();
    } else if (key.equals(Key.BACKSPACE)) {
      listing.filter(text.substring(0, Math.max(0, text.length() - 1)));
    } else if (key.types()) {
      listing.filter(text + key.name());
    }
  }

  private List<Order> browse(Action action) {
    switch (action) {
      case LEAVE -> {
        return List.of(new Order.Leave());
      }
      case OPEN -> {
        return listing.toggle() ? look() : List.of();
      }
      case DRAIN -> {
        Row row = listing.choose();
        return row == null ? List.of() : List.of(new Order.Propose(Drains.change(row, reading)));
      }
      case WHY -> {
        Row row = listing.choose();
        return row == null ? List.of() : List.of(Order.Explain.of(row.place()));
      }
      case HELP -> mode = new Mode.Reading("keys", help(), 0);
      case PROBLEMS ->
          mode = new Mode.Reading("problems", problems(reading.head(), reading.at()), 0);
      case FILTER -> mode = new Mode.Filtering(listing.filter());
      case FAULTS -> listing.toggleFaults();
      case SORT -> listing.sort();
      case UP -> listing.move(-1);
      case DOWN -> listing.move(1);
      case PAGE_UP -> listing.move(-listing.lines());
      case PAGE_DOWN -> listing.move(listing.lines());
      case FIRST -> listing.move(-listing.rows().size());
      case LAST -> listing.move(listing.rows().size());
      case BACK -> {
        if (!listing.release()) {
          listing.filter("");
        }
      }
    }
    return List.of();
  }

  private List<Order> read(Mode.Reading page, Action action) {
    int height = Screen.pageLines(rows);
    int lines = PlainText.wrapped(page.text(), columns).size();
    int first = page.first();
    switch (action) {
      case LEAVE -> {
        return List.of(new Order.Leave());
      }
      case UP -> first--;
      case DOWN -> first++;
      case PAGE_UP -> first -= height - KEPT;
      case PAGE_DOWN -> first += height - KEPT;
      case FIRST -> first = 0;
      case LAST -> first = lines;
      case BACK, HELP, WHY, PROBLEMS, OPEN -> {
        mode = new Mode.Browsing();
        return List.of();
      }
      case FILTER, FAULTS, SORT, DRAIN -> {}
    }
    mode =
        new Mode.Reading(
            page.title(), page.text(), Math.clamp(first, 0, Math.max(0, lines - height)));
    return List.of();
  }

  private static String problems(StatusReport head, Instant now) {
    var remedies = new ShownRemedies();
    String trouble = TroubleText.of(head, now, true, remedies);
    String peers =
        head.peers().isEmpty() ? "" : "\nPeers\n" + PeerText.of(head, now, false, remedies);
    return ((trouble.isEmpty() ? "  none\n" : trouble) + peers).stripTrailing();
  }

  private static String help() {
    return Arrays.stream(Action.values()).map(Action::help).collect(Collectors.joining("\n"));
  }

  Reading reading() {
    return reading;
  }

  Listing listing() {
    return listing;
  }

  Traffic traffic() {
    return traffic;
  }

  Mode mode() {
    return mode;
  }

  int columns() {
    return columns;
  }

  int rows() {
    return rows;
  }

  /** Whether what is shown should have been replaced by now. */
  boolean isLate(long now) {
    return !silence.isEmpty() || now - nextLook > PATIENCE;
  }

  /** Why the last look had no answer; empty: it had one. */
  String silence() {
    return silence;
  }

  /** What came of the last order; empty: nothing to tell. */
  String said() {
    return said;
  }
}
