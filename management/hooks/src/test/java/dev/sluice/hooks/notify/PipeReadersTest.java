package dev.sluice.hooks.notify;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

/** The readers of a pipe that must get all states. */
class PipeReadersTest {
  private final KnownPipeReaders audience = new KnownPipeReaders();

  @Test
  void aReplacementReaderIsNewOnce() {
    assertThat(audience.isNew(Set.of(), Set.of(7))).isFalse();
    assertThat(audience.isNew(Set.of(7), Set.of(7))).isTrue();
    assertThat(audience.isNew(Set.of(7), Set.of(7))).isFalse();
    assertThat(audience.isNew(Set.of(8), Set.of(8))).isTrue();
  }

  @Test
  void whoeverOpensAgainIsNotNewWhileItLives() {
    assertThat(audience.isNew(Set.of(7), Set.of(7))).isTrue();
    assertThat(audience.isNew(Set.of(), Set.of(7))).isFalse();
    assertThat(audience.isNew(Set.of(7), Set.of(7))).isFalse();
    assertThat(audience.isNew(Set.of(), Set.of())).isFalse();
    assertThat(audience.isNew(Set.of(7), Set.of(7))).as("the number is another one's").isTrue();
  }

  @Test
  void nothingIsResentWhileAKnownReaderRemains() {
    audience.markKnown(7);
    assertThat(audience.isNew(Set.of(7, 8), Set.of(7, 8))).isFalse();
    assertThat(audience.isNew(Set.of(8), Set.of(8))).as("left alone").isTrue();
  }
}
