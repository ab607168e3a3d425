package dev.sluice.sync.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lab.LenientJson;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.lvs.golden.IpvsadmLine;
import dev.sluice.lvs.golden.RecordedTable;
import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;

/** Messages of the kernel's sync daemon, and the services that both directors had. */
final class SyncRecordings {
  private static final List<String> SERVICES =
      List.of(
          "-A -t 10.9.9.9:21 -s rr",
          "-a -t 10.9.9.9:21 -r 10.2.0.11:21 -m",
          "-A -t 10.9.9.9:80 -s rr",
          "-a -t 10.9.9.9:80 -r 10.2.0.11:80 -m",
          "-A -t 10.9.9.9:8080 -s rr -p 120 -M 255.255.255.0",
          "-a -t 10.9.9.9:8080 -r 10.2.0.13:8080 -g",
          "-A -u 10.9.9.9:53 -s rr",
          "-a -u 10.9.9.9:53 -r 10.2.0.12:53 -m",
          "-A -u 10.9.9.9:5060 -s rr -p 60 --pe sip",
          "-a -u 10.9.9.9:5060 -r 10.2.0.11:5060 -m",
          "-A -t [2001:db8:9::9]:80 -s rr",
          "-a -t [2001:db8:9::9]:80 -r [2001:db8:2::11]:80 -m",
          "-A -f 77 -s rr -p 60",
          "-a -f 77 -r 10.2.0.14:0 -i");

  private SyncRecordings() {}

  static LocalServiceIndex services() {
    return new LocalServiceIndex(table(SERVICES), Timeouts.IPVS_DEFAULTS);
  }

  /** The table that these lines of ipvsadm make. */
  static ServiceTable table(List<String> lines) {
    var table = new RecordedTable();
    lines.forEach(line -> table.apply(IpvsadmLine.of(line)));
    return table.table(SyncRecordings::marked);
  }

  private static MarkRule marked(VirtualServer.Key key) {
    return new MarkRule(key.mark(), key.ipv6() ? 6 : 4, "", null, null, null, Ports.ALL, Ports.ALL);
  }

  static List<LenientJson> read(String name) {
    return IpvsVectors.lines(IpvsVectors.file(name)).stream().map(LenientJson::parse).toList();
  }

  static ByteBuffer message(LenientJson hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex.text()));
  }

  /** An entry as the recordings describe it, without its length and the flags' names. */
  static String text(SyncEntry entry, int version) {
    Persistence of = entry.persistence();
    return "proto="
        + entry.protocol()
        + " flags=0x"
        + Integer.toHexString(entry.flags())
        + " state="
        + entry.state()
        + (version == 0 ? "" : " timeout=" + entry.timeoutSeconds() + " fwmark=" + entry.mark())
        + " c="
        + text(entry.client())
        + " v="
        + text(entry.virtual())
        + " d="
        + text(entry.server())
        + (of == null ? "" : " opt2=b'" + of.data() + "' opt3=b'" + of.engine() + "'");
  }

  private static String text(Endpoint place) {
    return Addresses.text(place.address()) + ":" + place.port();
  }

  /** The text for an entry from a line of a recording. */
  static String recorded(LenientJson line) {
    return line.text()
        .strip()
        .replaceFirst("conn: (type|reserved)=\\d ", "")
        .replaceFirst(" ver=0 size=\\d+", "")
        .replaceFirst("\\([A-Z+]+\\)", "");
  }
}
