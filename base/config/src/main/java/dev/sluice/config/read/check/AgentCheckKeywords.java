package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.PaceKeywords.DELAY_LOOP;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.time.Duration;

/** The keywords of AGENT_CHECK. */
final class AgentCheckKeywords {
  static final Block<Values> ROWS = Block.part();

  private static final Setting<String> SEND =
      ROWS.value("send", Types.text("TEXT"))
          .standard("nothing")
          .absentIsError()
          .fromOutside()
          .meaning("A line to send first, like HAProxy's agent-send; the line end is added.");

  private AgentCheckKeywords() {}

  /** The check. No try of it fails, so it has no retries, and never starts down. */
  static Checker build(Values c, Checker.Connection connection) {
    Duration loop = c.get(DELAY_LOOP);
    return new Checker.Agent(
        connection, c.find(SEND), new Checker.Pace(loop, 0, Duration.ofSeconds(1), loop, false));
  }
}
