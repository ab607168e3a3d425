package dev.sluice.plane.xdp;

import java.util.Arrays;
import java.util.Optional;

/**
 * Deliberate differences in a connection's state from the recordings of IPVS, with reasons:
 * docs/adr/010-deliberate-differences-from-ipvs.md#forged-packets. The replay says these names.
 */
enum Deviation {
  ACK_REVIVES_DR("droute", "CLOSE", "i:A", "ESTABLISHED", 899),
  ACK_REVIVES_NAT("masq", "CLOSE", "i:A", "ESTABLISHED", 899),
  FIN_REVIVES_DR("droute", "CLOSE", "i:FA", "FIN_WAIT", 119),
  FIN_REVIVES_NAT("masq", "CLOSE", "i:FA", "CLOSE_WAIT", 59),
  FIN_ENDS_NO_HANDSHAKE_DR("droute", "SYN_RECV", "i:FA", "FIN_WAIT", 119),
  FIN_ENDS_NO_HANDSHAKE_NAT("masq", "SYN_RECV", "i:FA", "CLOSE_WAIT", 59),
  FIN_ENDS_NO_CAREFUL_HANDSHAKE("droute", "SYNACK", "i:FA", "FIN_WAIT", 119),
  DATA_REVIVES_DR("droute", "CLOSED", "i:DATA", "ESTABLISHED", 900),
  DATA_REVIVES_NAT("masq", "CLOSED", "i:DATA", "ESTABLISHED", 900),
  SHUTDOWN_REVIVES_DR("droute", "CLOSED", "i:SHUTDOWN", "S-RECEIVED", 60),
  SHUTDOWN_REVIVES_NAT("masq", "CLOSED", "i:SHUTDOWN", "S-RECEIVED", 60);

  private final String situation;
  private final String after;
  private final int seconds;

  Deviation(String method, String before, String packet, String after, int seconds) {
    this.situation = method + " " + before + " " + packet;
    this.after = after;
    this.seconds = seconds;
  }

  /** The deviation of a recorded transition, if it has one. */
  static Optional<Deviation> of(String[] row) {
    String situation = row[1] + " " + row[3] + " " + row[4];
    return Arrays.stream(values()).filter(d -> d.situation.equals(situation)).findFirst();
  }

  /** The name of a transition's test. */
  static String title(String[] row) {
    String title = row[0] + " " + row[1] + " " + row[2] + ": " + row[3] + " " + row[4];
    return title + of(row).map(d -> ", but " + d).orElse("");
  }

  /** The transition as it is to be here: state and seconds are sluice's. */
  static String[] expected(String[] row) {
    String[] ours = row.clone();
    of(row)
        .ifPresent(d -> {
          ours[5] = d.after;
          ours[6] = Integer.toString(d.seconds);
        });
    return ours;
  }
}
