/*
 * Preloaded into keepalived where the kernel has no IPVS: the netlink calls of its checker process
 * succeed without a word to the kernel, so that its checks run and its verdicts can be compared.
 * Types and numbers as in libnl's netlink/handlers.h.
 */
#define FINISH 1
#define ACK 4
#define KINDS 6

typedef int (*callback)(void *message, void *argument);

static callback handlers[KINDS];
static void *arguments[KINDS];

int genl_connect(void *socket)
{
	return 0;
}

int genl_ctrl_resolve(void *socket, const char *family)
{
	return 33;
}

int nl_socket_modify_cb(void *socket, int type, int kind, callback handler, void *argument)
{
	if (type >= 0 && type < KINDS) {
		handlers[type] = handler;
		arguments[type] = argument;
	}
	return 0;
}

int nl_send_auto(void *socket, void *message)
{
	return 1;
}

int nl_recvmsgs_default(void *socket)
{
	if (handlers[FINISH])
		handlers[FINISH](0, arguments[FINISH]);
	if (handlers[ACK])
		handlers[ACK](0, arguments[ACK]);
	return 0;
}
