package dev.sluice.daemon.vrrp;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.AddressMarks;
import dev.sluice.linux.netlink.AddressMarks.Location;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Passes the {@link AddressMarks} of a killed daemon to the next one. The file exists only if the
 * kernel keeps no marks itself.
 */
final class AddressMarkFile {

  private static final String TITLE = "sluice added-addresses 1\n";

  private final StateFile file;

  /** Reads the file, and starts to record the addresses that this process adds. */
  AddressMarkFile(RuntimeDir runtime) {
    file =
        StateFile.runtime(
            runtime.directory().resolve("added-addresses"),
            "records of the added addresses",
            "rw-r--r--",
            StateFileChecksum.SECOND_LINE,
            StateFile.thread("storing the added addresses"));
    AddressMarks.OF_PROCESS.start(file.load(AddressMarkFile::parse).orElse(Map.of()));
  }

  private static Map<Location, Long> parse(String text) {
    Map<Location, Long> marks = new HashMap<>();
    for (String line : text.lines().skip(1).toList()) {
      String[] fields = line.split(" ", -1);
      if (fields.length != 4) {
        throw new IllegalArgumentException("a line is not valid");
      }
      InetAddress address = InetAddress.ofLiteral(fields[1]);
      marks.put(
          new Location(Integer.parseInt(fields[0]), address, Integer.parseInt(fields[2])),
          Long.parseLong(fields[3]));
    }
    return marks;
  }

  private static String format(Map<Location, Long> marks) {
    var text = new StringBuilder(TITLE);
    marks.forEach((at, created) ->
        text.append(at.ifindex() + " " + Addresses.text(at.address()))
            .append(" " + at.prefixLength() + " " + created + "\n"));
    return text.toString();
  }

  /** Stores what has changed, or repeats a failed write. */
  void tick() {
    AddressMarks.OF_PROCESS.takeChanges().map(AddressMarkFile::format).ifPresent(file::save);
    file.tick();
  }

  /** Deletes the file, because a normal stop leaves no address behind. */
  void clear() {
    file.save(null);
    file.await(100);
  }
}
