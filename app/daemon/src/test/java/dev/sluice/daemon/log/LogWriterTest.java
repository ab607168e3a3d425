package dev.sluice.daemon.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LogWriterTest {
  private final LogWriter writer = LogWriter.instance();

  @AfterEach
  void backToTheTerminal() {
    writer.sink(new StderrSink(false));
  }

  private void say(String text) {
    offer(System.Logger.Level.WARNING, text);
    writer.flush(30_000);
  }

  private void offer(System.Logger.Level level, String text) {
    writer.offer(new LogWriter.Line(0, level, "test", text));
  }

  /** Offers so many lines of each level while the sink stands still; what it then gets. */
  private List<String> rush(int infos, int warnings) throws InterruptedException {
    List<String> written = new ArrayList<>();
    var begun = new CountDownLatch(1);
    var goOn = new CountDownLatch(1);
    writer.sink(line -> {
      begun.countDown();
      try {
        goOn.await();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
      written.add(line.text());
    });
    offer(System.Logger.Level.INFO, "first");
    begun.await();
    for (int i = 0; i < infos; i++) {
      offer(System.Logger.Level.INFO, "info");
    }
    for (int i = 0; i < warnings; i++) {
      offer(System.Logger.Level.WARNING, "warning");
    }
    goOn.countDown();
    say("last");
    return written;
  }

  @Test
  void tenThousandServicesThatBeginAtOnceAreAllLogged() throws Exception {
    assertThat(rush(20_000, 10_000)).hasSize(30_002).startsWith("first").endsWith("last");
  }

  @Test
  void anOverflowDropsInfoLinesFirstAndIsReportedOnce() throws Exception {
    List<String> written = rush(100_000, 10_000);
    assertThat(written).filteredOn("warning"::equals).hasSize(10_000);
    long infos = written.stream().filter("info"::equals).count();
    assertThat(written)
        .filteredOn(line -> line.contains("lost"))
        .singleElement()
        .asString()
        .startsWith((100_000 - infos) + " log lines were lost");
  }

  @Test
  void terminalControlCharactersAreNeutralized() {
    List<String> written = new CopyOnWriteArrayList<>();
    writer.sink(line -> written.add(line.text()));
    say("a\u001b[2J\rb\nc");
    assertThat(written).containsExactly("a?[2J?b\n  c");
  }

  @Test
  void anErrorOfTheSinkCostsItsLineAndNotTheLog() {
    writer.sink(_ -> {
      throw new NoClassDefFoundError("taken away by an upgrade");
    });
    say("lost");
    List<String> written = new CopyOnWriteArrayList<>();
    writer.sink(line -> written.add(line.text()));
    say("after");
    assertThat(written).hasSize(2).startsWith("after");
    assertThat(written.getLast()).startsWith("a log line was lost");
  }
}
