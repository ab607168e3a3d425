package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.net.InetAddress;
import java.util.List;

/** The keywords of TCP_CHECK. */
final class TcpCheckKeywords {
  static final Block<Values> ROWS = Block.part();

  static final Setting<Boolean> HALF_OPEN =
      ROWS.value("half_open", Types.optionalBool())
          .byDefault(false)
          .since("sluice")
          .fromOutside()
          .meaning(
              "Answer the server's SYN-ACK with a reset, so that its program sees no connection."
                  + " In a vrrp_track_program, also fail if the listening process is frozen.");

  static final Setting<Boolean> ANY_ANSWER =
      ROWS.value("any_answer", Types.optionalBool())
          .byDefault(false)
          .since("sluice")
          .fromOutside()
          .meaning(
              "Connect and half-close the connection without sending a request. The program must then send data or close the connection. A missing answer counts as a failure only after the program has answered twice in a row. Overrides half_open.");

  private TcpCheckKeywords() {}

  /**
   * The check.
   *
   * @param virtual as in {@link Checker.Tcp}
   */
  static Checker build(
      Values c, Checker.Connection connection, Checker.Pace pace, List<InetAddress> virtual) {
    boolean anyAnswer = c.get(ANY_ANSWER);
    boolean halfOpen = c.get(HALF_OPEN) && !anyAnswer;
    return new Checker.Tcp(
        connection, halfOpen, pace, anyAnswer, halfOpen || anyAnswer ? virtual : List.of());
  }
}
