/** Makes the kernel hold the addresses, routes and rules of instances. */
@NullMarked
package dev.sluice.vrrp.driver.kernel;

import org.jspecify.annotations.NullMarked;
