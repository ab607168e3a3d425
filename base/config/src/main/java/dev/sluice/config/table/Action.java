package dev.sluice.config.table;

/**
 * A row that runs code of its own instead of storing a value: a block, or a line that concerns
 * other blocks.
 *
 * @param <B> what the block around it builds
 */
public final class Action<B> extends Keyword<Action<B>> {
  private final Shape<B> shape;

  Action(String name, Shape<B> shape) {
    super(name);
    this.shape = shape;
  }

  @Override
  Action<B> self() {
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
