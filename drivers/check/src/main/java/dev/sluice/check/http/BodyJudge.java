package dev.sluice.check.http;

import dev.sluice.check.conversation.AnswerVerdict;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Examines a page's body. */
public interface BodyJudge {
  /** Takes a byte before the body, which is part of the status line or the headers. */
  default void head(byte part) {}

  /** Takes a portion of the body; its position is left alone. */
  void feed(ByteBuffer part);

  /** The verdict over the body so far. */
  AnswerVerdict verdict();

  /** The conditions that a URL has for the body; null: none. */
  static @Nullable BodyJudge of(dev.sluice.config.model.check.Checker.Url url) {
    var all = new ArrayList<BodyJudge>();
    if (url.regex() != null) {
      all.add(new BodyMatch(url.regex()));
    }
    var ask = url.ask();
    if (ask != null && (ask.contains() != null || ask.json() != null)) {
      all.add(new BodyText(ask.contains(), ask.json()));
    }
    return all.isEmpty() ? null : all.size() == 1 ? all.getFirst() : new Panel(all);
  }

  /** Several judges that must all accept the body. */
  record Panel(List<BodyJudge> judges) implements BodyJudge {
    public Panel {
      judges = List.copyOf(judges);
    }

    @Override
    public void head(byte part) {
      judges.forEach(j -> j.head(part));
    }

    @Override
    public void feed(ByteBuffer part) {
      judges.forEach(j -> j.feed(part));
    }

    @Override
    public AnswerVerdict verdict() {
      var text = new StringBuilder();
      for (BodyJudge j : judges) {
        AnswerVerdict verdict = j.verdict();
        if (!verdict.passed()) {
          return verdict;
        }
        text.append(text.isEmpty() ? "" : ", ").append(verdict.evidence());
      }
      return new AnswerVerdict(true, text.toString());
    }
  }
}
