package dev.sluice.check.protocol;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.config.model.check.WeightReport;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * HAProxy's agent protocol: the agent sends one line, which ends at the first CR or LF. A line
 * without its end may have been cut, so it says nothing.
 */
public final class AgentConversation extends BufferedConversation {
  private final @Nullable String request;
  private WeightReport report = WeightReport.NONE;

  /**
   * Creates the client.
   *
   * @param request a line to send, without its end; null: none
   */
  public AgentConversation(@Nullable String request) {
    this.request = request;
  }

  @Override
  public void begin() {
    if (request != null) {
      say(request + "\n");
    }
  }

  @Override
  protected void hear(ByteBuffer all) {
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
    AgentAnswer answer = AgentAnswer.of(line);
    String quoted = "'" + shown(line) + "'";
    String ignored = answer.ignored();
    report = answer.report();
    if (report.isEmpty()) {
      fail(quoted + " has no percentage, ready, drain, maint, up or down");
    } else {
      pass(ignored == null ? quoted : quoted + ", of which '" + shown(ignored) + "' is ignored");
    }
  }

  @Override
  protected AnswerVerdict hungUp() {
    return new AnswerVerdict(
        false, answering() ? "the answer has no line end" : "closed without an answer");
  }

  @Override
  public WeightReport report() {
    return report;
  }

  @Override
  public String awaited() {
    return "answer";
  }
}
