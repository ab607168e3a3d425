package dev.sluice.cli.why;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.CaptureAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.FileError;
import dev.sluice.linux.Wording;
import dev.sluice.linux.process.TerminalWindowSize;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code sluice trace --pcap}. It polls the daemon for the frames that the data plane
 * has captured, and streams them in the pcapng format to a file or to standard output. {@link
 * TraceCommand} runs it on the command's thread.
 */
final class PcapCaptureRunner {
  static final String STANDARD_OUTPUT = "-";

  /** The interval is short, because the data plane keeps only the newest 1,024 packets. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final Subcommand.Context context;
  private final @Nullable String host;
  private final int port;

  PcapCaptureRunner(Subcommand.Context context, @Nullable String host, int port) {
    this.context = context;
    this.host = host;
    this.port = port;
  }

  /**
   * Captures until {@code maxPackets} are written or the deadline {@code end}, on the scale of
   * {@link System#nanoTime}, has passed. Returns the exit code.
   */
  int run(String file, int maxPackets, long end) {
    if (file.isEmpty()) {
      throw CommandException.usage(
          "trace: --pcap needs the name of a file, or '-' for standard output");
    }
    // A terminal would obey escape sequences in the packets.
    if (file.equals(STANDARD_OUTPUT) && TerminalWindowSize.ofOutput() != null) {
      throw CommandException.usage(
          "trace: --pcap - writes binary data: pipe it, as in '| tshark -r -', or name a file");
    }
    // Contact the daemon before opening the file, so that an earlier capture is not truncated if no
    // daemon runs.
    int after = fetchFrames(-1).last();
    if (file.equals(STANDARD_OUTPUT)) {
      PrintStream out = context.terminal().raw();
      copy(
          after,
          maxPackets,
          end,
          bytes -> {
            out.write(bytes, 0, bytes.length);
            return !out.checkError();
          });
      return ExitCode.OK;
    }
    try (OutputStream out = open(Path.of(file))) {
      copy(after, maxPackets, end, bytes -> write(out, bytes));
      return ExitCode.OK;
    } catch (UncheckedIOException e) {
      throw cannotWrite(file, e.getCause());
    } catch (IOException e) {
      throw cannotWrite(file, e);
    }
  }

  /**
   * Polls for frames and writes them, until a limit is reached.
   *
   * @param out writes bytes, and returns false once the reader has closed the output
   */
  private void copy(int first, int maxPackets, long end, Predicate<byte[]> out) {
    var file = new PcapngEncoder();
    int after = first;
    long written = 0;
    long missed = 0;
    context.terminal().printError("capturing; Ctrl-C ends it");
    while (out.test(file.drain()) && written < maxPackets && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      CaptureAnswer response = fetchFrames(after);
      after = response.last();
      for (CaptureAnswer.Frame frame : response.frames()) {
        if (written < maxPackets) {
          file.add(frame);
          written++;
        }
      }
      if (missed == 0 && response.missed() > 0) {
        context
            .terminal()
            .printError(
                "packets come too fast, and some are missing: select fewer with --host or --port");
      }
      missed += response.missed();
    }
    context
        .terminal()
        .printError(Wording.count(written, "packet") + " captured, " + missed + " missed");
  }

  private CaptureAnswer fetchFrames(int after) {
    var request = new Request.Trace(new TraceQuestion(host, port, after, true));
    return DaemonClient.request(context.runtime(), request, CaptureAnswer.class);
  }

  /**
   * Opens the output file. A new file is readable only by its owner, because it contains the
   * clients' data.
   */
  private static OutputStream open(Path file) throws IOException {
    return Channels.newOutputStream(
        Files.newByteChannel(
            file,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
  }

  private static boolean write(OutputStream out, byte[] bytes) {
    try {
      out.write(bytes);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static CommandException cannotWrite(String file, @Nullable IOException cause) {
    return CommandException.failed(
        "cannot write " + file + (cause == null ? "" : ": " + FileError.reason(cause)));
  }
}
