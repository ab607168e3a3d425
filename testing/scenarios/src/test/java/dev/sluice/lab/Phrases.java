package dev.sluice.lab;

import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.Condition;

/** For texts with numbers or addresses, where {@code contains} would accept a longer one. */
public final class Phrases {
  private Phrases() {}

  /** A text has them all, each as a {@link PhraseMatcher}. */
  public static Condition<String> phrases(String... all) {
    return new Condition<>(
        text -> Stream.of(all).allMatch(phrase -> PhraseMatcher.isIn(text, phrase)),
        "the phrases %s",
        List.of(all));
  }
}
