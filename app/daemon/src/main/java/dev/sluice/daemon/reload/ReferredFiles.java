package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.daemon.reload.ReferredFile.Kind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Lists the scripts, certificates, keys, tokens and lists that a configuration names. Not among
 * them are the key of connection sync, which travels, and files that hold a state, as those of
 * {@code track_file} do. Pure.
 */
final class ReferredFiles {
  private static final Pattern INTERPRETER =
      Pattern.compile("(.*/)?(env|(ba|da|k|z)?sh|python[0-9.]*|perl|ruby|php|node)");
  private static final Pattern HARMLESS_OPTION = Pattern.compile("-[euxwB]+");
  private static final String KEY_FILE = "file:";

  private final Map<String, ReferredFile> all = new LinkedHashMap<>();

  private ReferredFiles() {}

  /** Each of them once. */
  static List<ReferredFile> of(Configuration configuration) {
    var files = new ReferredFiles();
    files.addGlobal(configuration.global());
    files.addVrrp(configuration);
    configuration.virtualServers().forEach(files::addService);
    configuration.selectedServices().forEach(selected -> files.addService(selected.service()));
    files.addCredentials(configuration);
    return List.copyOf(files.all.values());
  }

  private void addGlobal(GlobalDefs global) {
    add(global.scripts().startup());
    add(global.scripts().shutdown());
    add(global.fifos().all().script());
    add(global.fifos().vrrp().script());
    add(global.fifos().lvs().script());
  }

  private void addVrrp(Configuration configuration) {
    configuration.trackers().scripts().forEach(tracked -> add(tracked.script()));
    configuration.syncGroups().forEach(group -> add(group.notification().scripts()));
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      add(instance.notification().scripts());
      HmacAuthentication hmac = instance.adverts().hmac();
      if (hmac != null) {
        hmac.keys().stream()
            .map(HmacAuthentication.Key::material)
            .filter(material -> material.startsWith(KEY_FILE))
            .forEach(material -> add(Kind.VRRP_KEY, material.substring(KEY_FILE.length())));
      }
    }
  }

  private void addService(VirtualServer service) {
    add(service.notification().up());
    add(service.notification().down());
    for (ServerSource source : service.sources()) {
      if (source.origin().kind() == ServerSource.Kind.FILE) {
        add(Kind.SERVER_LIST, source.origin().name());
      }
    }
    for (RealServer server : service.writtenServers()) {
      add(server.notification().up());
      add(server.notification().down());
      for (Checker checker : server.checkers()) {
        if (checker instanceof Checker.Misc misc) {
          add(misc.script());
        }
      }
    }
  }

  private void addCredentials(Configuration configuration) {
    ClientCertificate ssl = configuration.lvs().clientCertificate();
    if (ssl != null) {
      add(Kind.AUTHORITY, ssl.authority());
      add(Kind.CERTIFICATE, ssl.certificate());
      add(Kind.KEY, ssl.key());
    }
    if (configuration.api() != null) {
      for (ApiSettings.Listener listener : configuration.api().listeners()) {
        add(Kind.CERTIFICATE, listener.certificate());
        add(Kind.KEY, listener.key());
      }
    }
    for (FloatingAddress address : configuration.floatingAddresses()) {
      add(address.access().command());
      add(Kind.TOKEN, address.access().tokenFile());
      FloatingAddress.Proxy proxy = address.access().proxy();
      add(Kind.PROXY_LOGIN, proxy == null ? null : proxy.loginFile());
    }
    if (configuration.kubernetes() != null) {
      add(Kind.KUBECONFIG, configuration.kubernetes().kubeconfig());
    }
  }

  private void add(NotifyScripts scripts) {
    add(scripts.master());
    add(scripts.backup());
    add(scripts.fault());
    add(scripts.stop());
    add(scripts.deleted());
    add(scripts.masterRxLowerPri());
    add(scripts.any());
  }

  /** The program, and the script that an interpreter is given. {@code </path} tests a state. */
  private void add(@Nullable Script script) {
    if (script == null || script.command().getFirst().startsWith("<")) {
      return;
    }
    String program = script.command().getFirst();
    add(Kind.SCRIPT, program);
    if (script.command().size() > 1 && INTERPRETER.matcher(program).matches()) {
      script.command().stream()
          .dropWhile(w -> INTERPRETER.matcher(w).matches() || HARMLESS_OPTION.matcher(w).matches())
          .findFirst()
          .filter(word -> word.startsWith("/"))
          .ifPresent(word -> add(Kind.SCRIPT, word));
    }
  }

  private void add(Kind kind, @Nullable Object name) {
    if (name != null) {
      all.computeIfAbsent(name.toString(), text -> new ReferredFile(kind, text));
    }
  }
}
