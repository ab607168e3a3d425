package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.codec.HmacKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The loaded keys of all {@code auth_hmac} blocks of one configuration, or the errors that
 * prevented loading them.
 *
 * <p>Some keys are stored in files, and the VRRP thread must not block on a disk. {@link
 * VrrpDriver#apply} therefore loads the keys on its caller's thread, and then hands this object to
 * the VRRP thread, which only reads it.
 */
final class HmacKeyStore {
  private final Map<HmacAuthentication, List<HmacKey>> keys = new HashMap<>();
  private final Map<HmacAuthentication, String> errors = new HashMap<>();

  private HmacKeyStore() {}

  /** Returns an empty store. */
  static HmacKeyStore none() {
    return new HmacKeyStore();
  }

  /** Loads all keys of a configuration. May read files, so it must not run on the VRRP thread. */
  static HmacKeyStore read(DesiredVrrpConfig desired) {
    HmacKeyStore store = new HmacKeyStore();
    for (VrrpInstance instance : desired.instances()) {
      HmacAuthentication hmac = instance.adverts().hmac();
      if (hmac != null && !store.keys.containsKey(hmac)) {
        store.read(hmac);
      }
    }
    return store;
  }

  private void read(HmacAuthentication hmac) {
    List<HmacKey> loaded = new ArrayList<>();
    try {
      for (HmacAuthentication.Key key : hmac.keys()) {
        loaded.add(HmacKey.of(key.id(), key.material()));
      }
      keys.put(hmac, List.copyOf(loaded));
    } catch (IllegalArgumentException e) {
      errors.put(hmac, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the keys of an {@code auth_hmac} block, or an empty list if they could not be loaded.
   */
  List<HmacKey> keys(HmacAuthentication hmac) {
    return keys.getOrDefault(hmac, List.of());
  }

  /** Returns a message that explains why the block's keys could not be loaded, or null. */
  @Nullable String error(HmacAuthentication hmac) {
    return errors.get(hmac);
  }
}
