package dev.sluice.config.read.check;

import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the parsed values of one health check block, or of a {@code url} or {@code host} block
 * inside a check. {@link CheckerResolver} turns it into the model after the file has been parsed.
 */
public final class CheckerBuilder extends BlockValues {
  final CheckKind kind;

  private @Nullable List<CheckerBuilder> nestedBlocks;

  CheckerBuilder(@Nullable ParsedValues outer, CheckKind kind, TextSpan at) {
    super(outer, at);
    this.kind = kind;
  }

  @Override
  protected boolean keepsPositions() {
    return false;
  }

  /** Returns whether the check decides if the server is up. See {@link CheckKind#checksHealth}. */
  public boolean checksHealth() {
    return kind.checksHealth();
  }

  void add(CheckerBuilder part) {
    if (nestedBlocks == null) {
      nestedBlocks = new ArrayList<>(1);
    }
    nestedBlocks.add(part);
  }

  /** Returns the {@code url} or {@code host} blocks inside this check. */
  List<CheckerBuilder> nestedBlocks() {
    return nestedBlocks == null ? List.of() : nestedBlocks;
  }

  /** Reports that the check is dropped because it lacks a required keyword. */
  void reportMissing(String keyword, ParseContext context) {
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
