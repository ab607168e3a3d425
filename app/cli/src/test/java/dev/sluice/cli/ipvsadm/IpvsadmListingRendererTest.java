package dev.sluice.cli.ipvsadm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.PagedList;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsListingSorter;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.status.StatusReport;
import dev.sluice.daemon.CommandTextProvider;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A daemon that holds a whole list in memory pauses its adverts to collect it afterwards. */
class IpvsadmListingRendererTest {
  private final IpvsAccess recorded = Tables.recorded();
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final List<Integer> printedBeforeEachRead = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(strings = {"-Ln", "-Ln --stats", "-Ln --nosort", "-Sn"})
  void theDaemonPrintsEachServiceBeforeItReadsTheNext(String line) {
    List<String> words = List.of(line.split(" ", -1));
    Objects.requireNonNull(IpvsadmListingRenderer.of(words))
        .write(new PagingDaemon(), new PrintStream(printed, true, StandardCharsets.UTF_8));

    assertThat(printed.toString(StandardCharsets.UTF_8)).isEqualTo(Run.of(recorded, words).out());
    assertThat(printedBeforeEachRead).hasSizeGreaterThan(2).doesNotHaveDuplicates();
  }

  /** Has one service on each page. */
  private final class PagingDaemon implements CommandTextProvider.DaemonState {
    @Override
    public IpvsTable services(@Nullable IpvsKey only, boolean templates) {
      return paged(recorded.services());
    }

    @Override
    public IpvsTable sortedServices(boolean templates) {
      return paged(IpvsListingSorter.sorted(recorded.services()));
    }

    private IpvsTable paged(IpvsTable table) {
      return new IpvsTable(
          table.size(), table.timeouts(), new PagedList<>(table.services(), this::read), List.of());
    }

    private List<IpvsTable.Service> read(IpvsTable.Service service) {
      printedBeforeEachRead.add(printed.size());
      return List.of(service);
    }

    @Override
    public StatusReport status(@Nullable String name) {
      throw new UnsupportedOperationException();
    }

    @Override
    public IpvsTable connections() {
      throw new UnsupportedOperationException();
    }
  }
}
