package dev.sluice.cli.top;

import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.top.Line.Span;
import dev.sluice.cli.top.Line.Style;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jline.terminal.Attributes;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;
import org.jline.utils.Curses;
import org.jline.utils.Display;
import org.jline.utils.InfoCmp.Capability;
import org.jline.utils.NonBlockingReader;

/**
 * The terminal, whose screen is ours until it is closed. The only class that knows JLine.
 *
 * <p>When a signal ends the process, JLine closes the terminal on its own, at any moment.
 */
final class Window implements AutoCloseable {
  /** In milliseconds. A read without a limit would hold a lock that closing needs. */
  private static final long WHILE = 3_600_000;

  private final Terminal terminal;
  private final NonBlockingReader reader;
  private final Display display;
  private final boolean colours;

  /** Ends what {@link #take} began, in the terminal's language. */
  private final byte[] farewell;

  /** For a signal that ends the process. */
  private final Thread restorer = new Thread(this::restore);

  private List<Line> shown = List.of();
  private Event.Resized size = new Event.Resized(1, 1);
  private boolean restored;

  private Window(Terminal terminal, boolean colours) {
    this.terminal = terminal;
    this.colours = colours;
    this.reader = terminal.reader();
    this.display = new Display(terminal, true);
    String back = sequence(Capability.exit_ca_mode);
    // A console without a second screen is left empty.
    this.farewell =
        (sequence(Capability.cursor_normal)
                + (back.isEmpty() ? sequence(Capability.clear_screen) : back))
            .getBytes(StandardCharsets.UTF_8);
  }

  private String sequence(Capability capability) {
    String text = terminal.getStringCapability(capability);
    return text == null ? "" : Curses.tputs(text);
  }

  /** Takes the terminal that the process has. */
  static Window open(boolean colours) {
    try {
      // No questions to the terminal, whose answers could pass for keys; no signal handlers.
      var window =
          new Window(
              TerminalBuilder.builder()
                  .system(true)
                  .dumb(false)
                  .provider(TerminalBuilder.PROP_PROVIDER_FFM)
                  .encoding(StandardCharsets.UTF_8)
                  .nativeSignals(false)
                  .graphemeCluster(false)
                  .build(),
              colours);
      window.take();
      return window;
    } catch (IOException | IllegalStateException e) {
      throw CommandException.failed(
          "top cannot use this terminal: " + e.getMessage() + "; 'sluice top | cat' needs none");
    }
  }

  private void take() {
    Runtime.getRuntime().addShutdownHook(restorer);
    terminal.enterRawMode();
    Attributes keys = terminal.getAttributes();
    // Ctrl-C and Ctrl-Z are keys.
    keys.setLocalFlag(Attributes.LocalFlag.ISIG, false);
    terminal.setAttributes(keys);
    terminal.puts(Capability.enter_ca_mode);
    terminal.puts(Capability.cursor_invisible);
  }

  /** Its present size, as an event. */
  synchronized Event.Resized size() {
    try {
      Size now = terminal.getSize();
      // A terminal without a size, as a serial line, is one of the usual size.
      return now.getColumns() <= 0 || now.getRows() <= 0
          ? new Event.Resized(80, 24)
          : new Event.Resized(now.getColumns(), now.getRows());
    } catch (IllegalStateException e) {
      return size;
    }
  }

  /** Waits for a key. */
  Key key() {
    try {
      return Key.read(
          new Key.Input() {
            @Override
            public int next() throws IOException {
              int c;
              do {
                c = reader.read(WHILE);
              } while (c == NonBlockingReader.READ_EXPIRED);
              return c;
            }

            @Override
            public int peek(int millis) throws IOException {
              return reader.peek(millis);
            }
          });
    } catch (IOException | IllegalStateException e) {
      return Key.GONE;
    }
  }

  /** Shows these lines; sends only what differs from those before. */
  synchronized void draw(List<Line> lines) {
    Event.Resized now = size();
    if (restored || (lines.equals(shown) && now.equals(size))) {
      return;
    }
    if (!now.equals(size)) {
      // A terminal may have wrapped or dropped lines when its size changed.
      display.clear();
      display.resize(Size.of(now.columns(), now.rows()));
      size = now;
    }
    shown = List.copyOf(lines);
    try {
      display.update(lines.stream().map(this::text).toList(), 0);
    } catch (IllegalStateException e) {
      // It is closed: the process ends.
    }
  }

  private AttributedString text(Line line) {
    var text = new AttributedStringBuilder();
    for (Span span : line.spans()) {
      AttributedStyle style = style(span.style());
      text.styled(line.selected() ? style.inverse() : style, span.text());
    }
    return text.toAttributedString();
  }

  private AttributedStyle style(Style style) {
    return switch (style) {
      case PLAIN -> AttributedStyle.DEFAULT;
      case TITLE -> AttributedStyle.BOLD;
      case GOOD -> coloured(AttributedStyle.DEFAULT, AttributedStyle.GREEN);
      case WARNING -> coloured(AttributedStyle.DEFAULT, AttributedStyle.YELLOW);
      case BAD -> coloured(AttributedStyle.BOLD, AttributedStyle.RED);
    };
  }

  private AttributedStyle coloured(AttributedStyle style, int colour) {
    return colours ? style.foreground(colour) : style;
  }

  private synchronized void restore() {
    if (restored) {
      return;
    }
    restored = true;
    // Past JLine, which may have closed it already.
    try {
      new FileOutputStream(FileDescriptor.out).write(farewell);
      terminal.close();
    } catch (IOException e) {
      // The terminal is gone.
    }
  }

  @Override
  public void close() {
    restore();
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(restorer);
    } catch (IllegalStateException e) {
      // A signal was quicker.
    }
  }
}
