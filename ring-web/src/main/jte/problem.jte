@import io.ringdaemon.web.page.ProblemPage
@param ProblemPage page
@template.layout(frame = page.frame(), content = @`
<h1>${page.title()}</h1>
<section class="verdict ${page.status() >= 500 ? "alarm" : "warning"}">
<p class="what"><span class="sign" aria-hidden="true">${page.status() >= 500 ? "✖" : "▲"}</span> <bdi>@template.linked(text = page.detail())</bdi></p>
@if(!page.rings().isEmpty())
<p>Rings on this node:
@for(var ring : page.rings())
<a href="${ring.href()}"><bdi>${ring.text()}</bdi></a>
@endfor
</p>
@endif
</section>
<p><a class="button" href="${page.back()}">Back</a></p>
`)
