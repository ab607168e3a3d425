package dev.sluice.config.table;

/**
 * A keyword that runs a callback instead of storing a value, as a {@link Setting} does. It either
 * opens a nested block, or is a line that affects other blocks. {@link KeywordTable} creates
 * actions.
 *
 * @param <B> the builder of the enclosing block
 */
public final class ActionKeyword<B> extends Keyword<ActionKeyword<B>> {
  private final Shape<B> shape;

  ActionKeyword(String name, Shape<B> shape) {
    super(name);
    this.shape = shape;
  }

  @Override
  ActionKeyword<B> self() {
    return this;
  }

  @Override
  Shape<B> shape() {
    return shape;
  }

  @Override
  String printedDefault() {
    return "";
  }
}
