package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.process.MemoryLock.Range;
import org.junit.jupiter.api.Test;

class MemoryLockTest {
  @Test
  void theProgramIsItsLibrariesAndItsStartCacheWithoutGapsAndOtherFiles() {
    String maps =
        """
        1000-2000 r--p 00000000 fe:00 11   /opt/my sluice/libjvm.so
        2000-5000 r-xp 00001000 fe:00 11   /opt/my sluice/libjvm.so
        5000-6000 ---p 00004000 fe:00 11   /opt/my sluice/libjvm.so
        6000-7000 rwxp 00000000 00:00 0
        7000-8000 rw-p 00001000 fe:00 12   /usr/lib/sluice/lib/daemon.jsa (deleted)
        8000-9000 r--p 00000000 fe:00 13   /usr/lib/locale/locale-archive
        ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0   [vsyscall]
        """;
    assertThat(MemoryLock.programRanges(maps.lines().toList()))
        .containsExactly(
            new Range(0x1000, 0x2000), new Range(0x2000, 0x5000), new Range(0x7000, 0x8000));
  }
}
