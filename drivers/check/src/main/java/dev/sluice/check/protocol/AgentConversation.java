package dev.sluice.check.protocol;

import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.config.model.check.WeightReport;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The client of HAProxy's agent protocol, in which an agent on the server reports the server's
 * weight and state. The client optionally sends a line, and the agent responds with one line that
 * ends at the first CR or LF. {@link HaproxyAgentResponse} parses it. A line without a terminator
 * may be truncated, so it is ignored.
 */
public final class AgentConversation extends BufferedConversation {
  private final @Nullable String request;
  private WeightReport report = WeightReport.NONE;

  /**
   * Creates the client.
   *
   * @param request the line to send, without its terminator, or null to send nothing
   */
  public AgentConversation(@Nullable String request) {
    this.request = request;
  }

  @Override
  public void begin() {
    if (request != null) {
      send(request + "\n");
    }
  }

  @Override
  protected void parse(ByteBuffer all) {
    for (int i = all.position(); i < all.limit(); i++) {
      byte b = all.get(i);
      if (b == 0) {
        fail("the answer is not text");
        return;
      }
      if (b == '\r' || b == '\n') {
        byte[] line = new byte[i - all.position()];
        all.get(line);
        onLine(new String(line, StandardCharsets.ISO_8859_1));
        return;
      }
    }
  }

  private void onLine(String line) {
    HaproxyAgentResponse answer = HaproxyAgentResponse.of(line);
    String quoted = "'" + abbreviate(line) + "'";
    String ignored = answer.ignored();
    report = answer.report();
    if (report.isEmpty()) {
      fail(quoted + " has no percentage, ready, drain, maint, up or down");
    } else {
      pass(
          ignored == null
              ? quoted
              : quoted + ", of which '" + abbreviate(ignored) + "' is ignored");
    }
  }

  @Override
  protected ResponseEvaluation resultOnClose() {
    return new ResponseEvaluation(
        false, hasResponseStarted() ? "the answer has no line end" : "closed without an answer");
  }

  @Override
  public WeightReport report() {
    return report;
  }

  @Override
  public String describeExpected() {
    return "answer";
  }
}
