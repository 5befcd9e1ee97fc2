/* A node that still reads its store answers all the same. */
#include "node/early.h"
#include "node/http/server.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <event2/event.h>
#include <sys/socket.h>
#include <unistd.h>

/* A port that is free now. */
static uint16_t free_port(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
    close(fd);
    return ntohs(at.sin_port);
}

static int send_request(struct early *early, uint16_t port, const char *line, const char *header)
{
    struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK), .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    early_answer(early);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    owned_mem char *request =
        mem_printf("%s HTTP/1.1\r\nHost: localhost\r\n%s\r\n\r\n", line, header);
    assert_int_equal(write(fd, request, strlen(request)), strlen(request));
    return fd;
}

/* Reads the response to one request while the node is still loading its store. */
static void receive(struct early *early, int fd, char answer[2048])
{
    size_t got = 0;
    for (int i = 0; i < 20000 && !(got > 4 && strstr(answer, "\r\n\r\n")); i++) {
        early_answer(early);
        ssize_t some = recv(fd, answer + got, 2047 - got, MSG_DONTWAIT);
        got += some > 0 ? (size_t)some : 0;
        answer[got] = '\0';
        usleep(100);
    }
    close(fd);
}

static void accept_upload(struct http_exchange *x, void *arg)
{
    (void)arg;
    http_reply_empty(x, 202);
}

static void it_is_alive_and_not_ready(void **unused)
{
    (void)unused;
    uint16_t port = free_port();
    owned_mem char *address = mem_printf("127.0.0.1:%u", port);
    const char *const listen[] = {address, "127.0.0.1:0"};
    struct early early = {.base = event_base_new(), .listen = listen, .listen_count = 2};
    char answer[2048];
    int held = send_request(&early, port, "POST /evaluation", "Accept: */*");
    int astray = send_request(&early, port, "POST /nothing", "Accept: */*");
    receive(&early, send_request(&early, port, "GET /healthz", "Accept: */*"), answer);
    assert_non_null(strstr(answer, "HTTP/1.1 200 "));
    static const char *const others[] = {"GET /readyz", "GET /evaluation/5", "POST /evaluation",
                                         "DELETE /evaluation/5"};
    for (size_t i = 0; i < countof(others); i++) {
        receive(&early, send_request(&early, port, others[i], "Idempotency-Key: k"), answer);
        assert_non_null(strstr(answer, "HTTP/1.1 503 "));
    }
    static const struct http_route route = {
        .method = "POST", .pattern = "/evaluation", .scope = HTTP_PUBLIC, .handler = accept_upload};
    http_server_configure(
        early.server,
        &(struct http_config){.routes = &route, .route_count = 1, .limits = http_limits_default()});
    assert_int_equal(http_server_listen(early.server, address, &port, NULL), 0);
    receive(&early, held, answer);
    assert_non_null(strstr(answer, "HTTP/1.1 202 "));
    receive(&early, astray, answer);
    assert_non_null(strstr(answer, "HTTP/1.1 404 "));
    http_server_free(early.server);
    event_base_free(early.base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(it_is_alive_and_not_ready)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
