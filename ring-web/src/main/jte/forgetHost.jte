@import io.ringdaemon.web.page.ForgetHostPage
@param ForgetHostPage page
@template.layout(frame = page.frame(), content = @`
<h1 tabindex="-1" autofocus>Forget <bdi>${page.name()}</bdi>?</h1>
<section class="verdict warning">
<p class="what"><span class="sign" aria-hidden="true">▲</span> This forgets the host and all its instances, on every node.</p>
@for(var effect : page.effects())
<p><bdi>${effect}</bdi></p>
@endfor
</section>
@template.confirm(frame = page.frame(), action = "/memberlist", purpose = "do that", content = @`
<input type="hidden" name="from" value="page">
<input type="hidden" name="forget" value="${page.host()}">
<button class="danger">Forget <bdi>${page.name()}</bdi></button>
`)
`)
