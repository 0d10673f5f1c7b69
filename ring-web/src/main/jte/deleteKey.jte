@import io.ringdaemon.web.page.DeleteKeyPage
@param DeleteKeyPage page
@template.layout(frame = page.frame(), content = @`
<h1 tabindex="-1" autofocus>Delete <bdi>${page.name()}</bdi>?</h1>
<section class="verdict warning">
<p class="what"><span class="sign" aria-hidden="true">▲</span> This deletes the key and its ${page.entries()} ${page.entries() == 1 ? "entry" : "entries"} on every node.</p>
<p>${page.effect()}</p>
</section>
@if(!page.wrong().isEmpty())<p class="wrong" role="alert"><span class="sign" aria-hidden="true">✖</span> ${page.wrong()}</p>@endif
@template.confirm(frame = page.frame(), action = "/memberlist", purpose = "do that", content = @`
<input type="hidden" name="from" value="page">
<input type="hidden" name="deleteKey" value="${page.id()}">
<label for="typed">Type <code><bdi>${page.name()}</bdi></code> to confirm</label>
<input id="typed" name="typed" autocomplete="off" spellcheck="false" required>
<button class="danger">Delete <bdi>${page.name()}</bdi></button>
`)
`)
