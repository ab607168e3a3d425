package dev.sluice.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.MemoryProtection;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryLockKeeperTest {
  @ParameterizedTest
  @CsvSource({
    "     , true,  true,  0.9, ALL,     ALL",
    "     , true,  true,  1.1, ALL,     PROGRAM",
    "     , true,  true,  0.9, PROGRAM, PROGRAM",
    "     , true,  true,  0.7, PROGRAM, ALL",
    "true , true,  true,  3,   PROGRAM, ALL",
    "     , false, true,  0.2,        , OFF",
    "true , false, true,  0.2,        , ALL",
    "false, true,  false, 0.2, ALL,     OFF",
    "     , true,  false, 0.2,        , FORBIDDEN"
  })
  void theLockFollowsTheFileTheRightsAndTheSize(
      @Nullable Boolean noSwap,
      boolean hasPeers,
      boolean permitted,
      double size,
      @Nullable MemoryProtection now,
      MemoryProtection next) {
    assertThat(MemoryLockKeeper.choose(noSwap, hasPeers, permitted, size, now)).isEqualTo(next);
  }
}
