package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.CheckTimingKeywords.DELAY_LOOP;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.time.Duration;

/**
 * Declares the keywords of AGENT_CHECK and builds its model. This check asks an agent on the real
 * server for the server's weight, in HAProxy's protocol.
 */
final class AgentCheckKeywords {
  /**
   * The keywords that only AGENT_CHECK has. {@link CheckerKeywordTables} adds those that all checks
   * share.
   */
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  /**
   * The optional {@code send} line. If the line is present, it must have a value. It is also
   * allowed in services that are added through the API.
   */
  private static final Setting<String> SEND =
      KEYWORDS
          .value("send", ValueTypes.text("TEXT"))
          .defaultText("nothing")
          .absentIsError()
          .allowUntrusted()
          .meaning("A line to send first, like HAProxy's agent-send; the line end is added.");

  private AgentCheckKeywords() {}

  /**
   * Builds the check. An agent check never fails, so it has no retries and never starts as down.
   */
  static Checker build(ParsedValues check, Checker.Connection connection) {
    Duration interval = check.get(DELAY_LOOP);
    // The timing arguments are: interval, retries, delay before a retry, warm-up time, and whether
    // to start as down.
    return new Checker.Agent(
        connection,
        check.find(SEND),
        new Checker.Pace(interval, 0, Duration.ofSeconds(1), interval, false));
  }
}
