package dev.sluice.core.site;

import dev.sluice.core.StateFile;
import dev.sluice.core.journal.JournalEvent;
import dev.sluice.sync.SiteOrders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** The orders about sites, with the file by which the next daemon knows them. Thread-safe. */
final class KeptOrders {
  private static final Pattern LINE = Pattern.compile("(?m)^(\\d{1,18}) (drain|undrain) (.+)$");

  private final StateFile file;
  private final Consumer<JournalEvent> journal;
  private volatile SiteOrders orders;

  KeptOrders(Path path, Consumer<JournalEvent> journal) {
    this.file = new StateFile(path, "orders to drain sites", "rw-r--r--", StateFile.thread());
    this.journal = journal;
    this.orders = read(path);
  }

  private static SiteOrders read(Path path) {
    Map<String, SiteOrders.Order> found = new HashMap<>();
    try {
      LINE.matcher(Files.isRegularFile(path) ? Files.readString(path) : "")
          .results()
          .forEach(line ->
              found.put(
                  line.group(3),
                  new SiteOrders.Order(
                      line.group(2).equals("drain"), Long.parseLong(line.group(1)))));
    } catch (IOException _) {
      return SiteOrders.NONE; // the peers tell them again
    }
    return new SiteOrders(found);
  }

  SiteOrders get() {
    return orders;
  }

  StateFile file() {
    return file;
  }

  /** Makes a change, and tells whether it was one. */
  synchronized boolean change(UnaryOperator<SiteOrders> change) {
    SiteOrders before = orders;
    SiteOrders now = change.apply(before);
    if (now.equals(before)) {
      return false;
    }
    orders = now;
    var text = new StringBuilder();
    now.bySite()
        .forEach((site, order) -> {
          text.append(order.millis())
              .append(order.drained() ? " drain " : " undrain ")
              .append(site)
              .append('\n');
          if (order.drained() != before.drained(site)) {
            journal.accept(
                order.drained()
                    ? new JournalEvent.SiteDrained(site)
                    : new JournalEvent.SiteUndrained(site));
          }
        });
    file.keep(text.toString());
    return true;
  }
}
