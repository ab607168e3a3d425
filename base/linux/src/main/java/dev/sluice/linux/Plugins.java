package dev.sluice.linux;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Loads the parts of sluice that bring large libraries, when a configuration first asks for them
 * (docs/development/packaging.md#plugins). Nobody else opens their jars.
 */
public final class Plugins {
  private static final Map<String, ClassLoader> LOADERS = new HashMap<>();

  private Plugins() {}

  /**
   * Creates an object of a plugin's class, by its constructor without parameters. The calling
   * thread gets the plugin's context class loader, in which libraries look for their providers; so
   * call this on a thread of the plugin's own.
   *
   * @param plugin the name of its folder
   * @throws IOException the plugin is not installed, incomplete, or of another version
   */
  public static <T> T create(String plugin, String className, Class<T> type) throws IOException {
    ClassLoader loader = loader(plugin);
    Thread.currentThread().setContextClassLoader(loader);
    try {
      return Class.forName(className, true, loader).asSubclass(type).getConstructor().newInstance();
    } catch (ReflectiveOperationException | LinkageError e) {
      throw new IOException(
          "the plugin " + plugin + " is incomplete (" + e + "); reinstall sluice", e);
    }
  }

  private static synchronized ClassLoader loader(String plugin) throws IOException {
    ClassLoader loader = LOADERS.get(plugin);
    if (loader == null) {
      loader = new URLClassLoader(plugin, jars(plugin), Plugins.class.getClassLoader());
      LOADERS.put(plugin, loader);
    }
    return loader;
  }

  private static URL[] jars(String plugin) throws IOException {
    String root = System.getProperty("sluice.plugins");
    if (root == null) {
      // Tests have the plugin on their class path.
      return new URL[0];
    }
    Path folder = Path.of(root, plugin);
    List<URL> jars = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.jar")) {
      for (Path file : files) {
        jars.add(file.toUri().toURL());
      }
    } catch (IOException e) {
      throw unreadable(folder, e);
    }
    try (InputStream own = Plugins.class.getResourceAsStream("/" + buildOf("sluice-linux"))) {
      // Classes outside a jar have no version.
      if (own != null) {
        demandVersion(folder, version(own));
      }
    }
    jars.sort(Comparator.comparing(URL::toString));
    return jars.toArray(URL[]::new);
  }

  /** A daemon that an upgrade has left running finds the plugins of the new version. */
  static void demandVersion(Path folder, String own) throws IOException {
    String name = "sluice-" + folder.getFileName();
    String installed;
    try (var jar = new ZipFile(folder.resolve(name + ".jar").toFile())) {
      ZipEntry build = jar.getEntry(buildOf(name));
      installed = build == null ? "unknown" : version(jar.getInputStream(build));
    } catch (IOException e) {
      throw unreadable(folder, e);
    }
    if (!installed.equals(own)) {
      throw new IOException(
          "the plugin %s has version %s, but this process has %s; restart sluice to finish the upgrade"
              .formatted(folder, installed, own));
    }
  }

  /** Where Maven describes the build in a jar. */
  private static String buildOf(String artifact) {
    return "META-INF/maven/dev.sluice/" + artifact + "/pom.properties";
  }

  private static String version(InputStream build) throws IOException {
    var properties = new Properties();
    properties.load(build);
    return properties.getProperty("version", "unknown");
  }

  private static IOException unreadable(Path folder, IOException e) {
    return new IOException(
        "cannot read the plugin " + folder + ": " + FileError.reason(e) + "; reinstall sluice", e);
  }
}
