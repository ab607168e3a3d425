package dev.sluice.daemon.order;

import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.SiteOrders;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The file by which the next daemon knows the orders about sites, also after a reboot. A copy
 * without versions stays where the releases look for it, for an upgrade and for the way back.
 */
final class SiteOrderFile {
  private static final String CONTENT = "drain commands for sites";

  /** The time, the order, the site; after a tab the origin, and pairs of an origin and its time. */
  private static final Pattern LINE =
      Pattern.compile("(\\d{1,18}) (drain|undrain) ([^\t]+)(?:\t(.+))?");

  private final StateFile file;
  private final StateFile released;

  SiteOrderFile(Path path, Path releasedPath) {
    Executor disk = StateFile.thread();
    this.file = StateFile.persistent(path, CONTENT, "rw-r--r--", Checksum.FIRST_LINE, disk);
    this.released =
        StateFile.runtime(releasedPath, CONTENT, "rw-r--r--", Checksum.FIRST_LINE, disk);
  }

  SiteOrders load() {
    SiteOrders stored = file.load(SiteOrderFile::parse).orElse(SiteOrders.NONE);
    SiteOrders all = stored.merged(released.load(SiteOrderFile::parse).orElse(SiteOrders.NONE));
    if (!all.equals(stored)) {
      store(all);
    }
    return all;
  }

  private static SiteOrders parse(String text) {
    Map<String, SiteOrders.Order> found = new HashMap<>();
    for (String line : text.lines().toList()) {
      Matcher order = LINE.matcher(line);
      if (!order.matches()) {
        throw new IllegalArgumentException("no order");
      }
      ChangeVersion version = version(Long.parseLong(order.group(1)), order.group(4));
      found.put(order.group(3), new SiteOrders.Order(order.group(2).equals("drain"), version));
    }
    return new SiteOrders(found);
  }

  private static ChangeVersion version(long millis, @Nullable String text) {
    if (text == null) {
      return new ChangeVersion(millis, ChangeVersion.UNKNOWN, Map.of());
    }
    long[] numbers = Stream.of(text.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    Map<Long, Long> seen = new HashMap<>();
    for (int i = 1; i < numbers.length; i += 2) {
      seen.put(numbers[i], numbers[i + 1]);
    }
    return new ChangeVersion(millis, numbers[0], seen);
  }

  void store(SiteOrders orders) {
    released.keep(text(orders, false));
    file.keep(text(orders, true));
  }

  private static @Nullable String text(SiteOrders orders, boolean versions) {
    var text = new StringBuilder();
    orders
        .bySite()
        .forEach((site, order) -> {
          text.append(order.millis())
              .append(order.drained() ? " drain " : " undrain ")
              .append(site);
          if (versions) {
            text.append('\t').append(order.version().origin());
            order
                .version()
                .seen()
                .forEach((by, at) -> text.append(' ').append(by).append(' ').append(at));
          }
          text.append('\n');
        });
    return text.isEmpty() ? null : text.toString();
  }

  StateFile file() {
    return file;
  }
}
