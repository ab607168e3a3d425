package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.ConnectionKeywords.CONNECT_PORT;
import static dev.sluice.config.read.check.DatagramCheckKeywords.ADVISORY;
import static dev.sluice.config.read.check.PaceKeywords.CONNECT_TIMEOUT;
import static dev.sluice.config.read.check.PaceKeywords.DELAY_BEFORE_RETRY;
import static dev.sluice.config.read.check.PaceKeywords.DELAY_LOOP;
import static dev.sluice.config.read.check.PaceKeywords.RETRY;
import static dev.sluice.config.read.check.PaceKeywords.RISE;
import static dev.sluice.config.read.check.TcpCheckKeywords.HALF_OPEN;

import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Values;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The checks of servers and programs that have none in the file. */
public final class AutomaticChecks {
  private AutomaticChecks() {}

  /** The check of {@code auto_check}, a TCP_CHECK or a UDP_CHECK; null: the default is not used. */
  public static @Nullable CheckerBuilder ofServer(
      BlockValues server, boolean udp, Context context) {
    var check = new CheckerBuilder(server, udp ? CheckKind.UDP : CheckKind.TCP, server.at);
    Setting<Boolean> option = udp ? ADVISORY : HALF_OPEN;
    check.set(option, true);
    return context.useDefault(server, check.kind.keyword, "{\n" + option.name() + "\n}")
        ? check
        : null;
  }

  /**
   * The check of a program. It is half-open, because a TCP proxy passes every connection on to a
   * backend. Refusals must last for 1.1 s, so that a restart of a second passes.
   */
  public static CheckerBuilder ofProgram(BlockValues program, int port, Context context) {
    var check = new CheckerBuilder(program, CheckKind.TCP, program.at);
    check.set(HALF_OPEN, true);
    String text =
        String.join(
            "\n",
            "TCP_CHECK {",
            set(check, CONNECT_PORT, port),
            "half_open",
            set(check, DELAY_LOOP, Duration.ofMillis(250)),
            set(check, CONNECT_TIMEOUT, Duration.ofMillis(700)),
            set(check, RETRY, 2),
            set(check, DELAY_BEFORE_RETRY, Duration.ofMillis(550)),
            // A program that fails at its start may listen for a moment.
            set(check, RISE, 2),
            "}");
    context.reader().expanded().addDefault(program, text);
    return check;
  }

  /** Sets a value, and returns its line. */
  private static <T> String set(Values check, Setting<T> row, T value) {
    check.set(row, value);
    return row.name() + " " + row.text(value);
  }
}
