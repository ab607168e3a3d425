package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.net.InetAddress;
import java.util.List;

/** Declares the keywords that are specific to the health check TCP_CHECK, and builds its model. */
final class TcpCheckKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<Boolean> HALF_OPEN =
      KEYWORDS
          .value("half_open", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "Answer the server's SYN-ACK with a reset, so that its program sees no connection."
                  + " In a vrrp_track_program, also fail if the listening process is frozen.");

  static final Setting<Boolean> ANY_ANSWER =
      KEYWORDS
          .value("any_answer", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "Connect and half-close the connection without sending a request. The program must then send data or close the connection. A missing answer counts as a failure only after the program has answered twice in a row. Overrides half_open.");

  private TcpCheckKeywords() {}

  /**
   * Builds a TCP_CHECK. The option {@code any_answer} overrides {@code half_open}.
   *
   * @param vips the VIPs of the VRRP instances that track the checked program, or empty for a real
   *     server; see {@link Checker.Tcp}
   */
  static Checker build(
      ParsedValues c, Checker.Connection connection, Checker.Pace pace, List<InetAddress> vips) {
    boolean anyAnswer = c.get(ANY_ANSWER);
    boolean halfOpen = c.get(HALF_OPEN) && !anyAnswer;
    return new Checker.Tcp(
        connection, halfOpen, pace, anyAnswer, halfOpen || anyAnswer ? vips : List.of());
  }
}
