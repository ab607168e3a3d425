package dev.sluice.config.read.check;

import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A check while it is read, or a {@code url} or {@code host} block in it. */
public final class CheckerBuilder extends BlockValues {
  final CheckKind kind;

  private @Nullable List<CheckerBuilder> parts;

  CheckerBuilder(@Nullable Values outer, CheckKind kind, TextSpan at) {
    super(outer, at);
    this.kind = kind;
  }

  @Override
  protected boolean keepsPositions() {
    return false;
  }

  /** As {@link CheckKind#checksHealth}. */
  public boolean checksHealth() {
    return kind.checksHealth();
  }

  void add(CheckerBuilder part) {
    if (parts == null) {
      parts = new ArrayList<>(1);
    }
    parts.add(part);
  }

  /** Its {@code url} or {@code host} blocks. */
  List<CheckerBuilder> parts() {
    return parts == null ? List.of() : parts;
  }

  /** Reports that a line is missing without which there is no check. */
  void reportMissing(String keyword, Context context) {
    context
        .diagnostics()
        .error(
            at,
            "no-" + keyword,
            kind.keyword + context.hasNo(this, keyword),
            "the check is left out",
            "add '"
                + keyword
                + "' to this check; 'sluice check --explain "
                + keyword
                + "' describes it");
  }
}
