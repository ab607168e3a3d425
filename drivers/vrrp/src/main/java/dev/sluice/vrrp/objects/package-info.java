/** The kernel objects that instances ask for: addresses, routes and rules. */
@NullMarked
package dev.sluice.vrrp.objects;

import org.jspecify.annotations.NullMarked;
