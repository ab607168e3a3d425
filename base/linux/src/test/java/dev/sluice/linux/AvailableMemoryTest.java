package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AvailableMemoryTest {
  @TempDir Path root;

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text + "\n");
  }

  private long available(String membership) throws IOException {
    write("proc/meminfo", "MemTotal:  16 kB\nMemAvailable:   8 kB");
    write("proc/self/cgroup", membership);
    return AvailableMemory.bytes(root.resolve("proc"), root.resolve("cg"));
  }

  @Test
  void theTightestAncestorDecidesAndItsPageCacheIsFree() throws IOException {
    write("cg/slice/unit/memory.max", "max");
    assertThat(available("0::/slice/unit")).isEqualTo(8192);
    write("cg/slice/memory.max", "1000");
    write("cg/slice/memory.current", "900");
    write("cg/slice/memory.stat", "anon 600\ninactive_file 200\nactive_file 100");
    assertThat(available("0::/slice/unit")).isEqualTo(400);
  }

  @Test
  void aContainerOfCgroupV1SeesItsGroupAsTheRoot() throws IOException {
    write("cg/memory/memory.limit_in_bytes", "1000");
    write("cg/memory/memory.usage_in_bytes", "300");
    assertThat(available("4:memory:/docker/abc\n1:cpu:/")).isEqualTo(700);
  }
}
