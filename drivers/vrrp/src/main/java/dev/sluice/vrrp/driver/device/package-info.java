/** Network devices: their state, and their settings while an instance uses them. */
@NullMarked
package dev.sluice.vrrp.driver.device;

import org.jspecify.annotations.NullMarked;
